#cloud-config
users: [{name: a, groups: [b], sudo: ALL=(ALL) ALL, passwd: $6$a, ssh_import_id: "gh:a", homedir: /srv/a}]
mounts: [[LABEL=a, /mnt/a, ext4, ro], [sdb, none, swap]]
swap: &s {size: 1G, <<: {maxsize: 5M}}
runcmd: [[a, b], c]
bootcmd: [a]
timezone: UTC
ntp: {servers: [a]}
ca_certs: {trusted: ["-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----"]}
coreos: {locksmith: {window-start: Thu 4:00, window-length: 1h}, oem: {id: a}, etcd: {peers: "[::2]:1"}}
martlet: {proxy: {http: "http://a:1"}, registries: [{host: a, mirrors: [b/c], username: a, password: b}], scheduler: {labels: {a: b}}}
