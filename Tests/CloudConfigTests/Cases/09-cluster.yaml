#cloud-config
write_files:
  - {path: /etc/a, encoding: gzip+base64, content: H4sIAAAAAAAAA8tLLUstUshJzEsp5gIAfWza/AwAAAA=}
  - {path: /etc/b, encoding: gzip, content: !!binary H4sIAAAAAAAAA8tLLUstUshJzEsp5gIAfWza/AwAAAA=}
martlet:
  cluster:
    role: member
    members: [m1=10.0.0.1, "m2=fd00:0::2", 10.0.0.3]
    token: martlet1.0123.s3cret
    ca-cert: |
      CERTIFICATE
    ca_key: |
      KEY
    store-options: {election-ms: 2000, heartbeat_ms: 200}
