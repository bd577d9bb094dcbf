x-probe: &probe
  image: ${REGISTRY}/behavior:plain
services:
  host:
    <<: *probe
    command: probe host
    network_mode: host
    pid: host
    ipc: host
    uts: host
    cgroup: host
    userns_mode: host
  alone:
    <<: *probe
    command: probe alone
    network_mode: none
    cgroup: private
    devices: ["/dev/zero:/dev/nothing"]
    device_cgroup_rules: ["c 10:229 r"]
    gpus: [{driver: cdi, device_ids: [example.test/card=first]}]
    security_opt: [systempaths=unconfined]
  privileged:
    <<: *probe
    command: probe privileged
    privileged: true
  owner:
    <<: *probe
    command: probe owner
    environment: {SERVE: 80}
    ipc: shareable
    sysctls: {net.ipv4.ip_unprivileged_port_start: 70}
    volumes: [/shared]
  sidecar:
    <<: *probe
    command: probe sidecar
    network_mode: service:owner
    pid: service:owner
    ipc: service:owner
    volumes_from: [owner]
  quiet:
    <<: *probe
    command: probe quiet
    logging: {driver: none}
  dotted.name:
    <<: *probe
    command: probe dotted.name
    hostname: mail.example.test
    environment: {SERVE: 80}
  built:
    build: {context: built, args: {RELEASE: "7"}}
    platform: linux/amd64
    command: probe built
