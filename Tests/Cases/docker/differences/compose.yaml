x-probe: &probe
  image: ${REGISTRY}/behavior:plain
services:
  crashing:
    <<: *probe
    command: probe crashing
    user: "1234"
    working_dir: /www
    volumes: [/srv/cases:/out]
  server:
    <<: *probe
    command: probe server
    restart: "no"
    environment: {SERVE: 80}
    ports: [80]
    networks: {back: {ipv4_address: 172.29.0.9}}
    volumes: [/srv/cases:/out]
  limited:
    <<: *probe
    command: probe limited
    restart: on-failure:1
    volumes: [/srv/cases:/out]
  lenient:
    <<: *probe
    command: probe lenient
    restart: always
    user: app
    volumes_from: ["crashing:ro"]
    dns: 10.99.0.254
    volumes: [fresh:/fresh]
  ignoring:
    <<: *probe
    command: probe ignoring
    restart: always
    depends_on: [server]
    domainname: example.test
    mac_address: 02:00:00:00:00:07
    cgroup_parent: cases.slice
    logging: {driver: json-file, options: {max-size: 1m}}
    secrets: [{source: token, uid: "12", mode: 0o400}]
  idle:
    <<: *probe
    command: probe idle
    restart: always
    attach: false
    cpu_count: 1
    cpu_percent: 50
    isolation: default
    develop: {watch: [{action: sync, path: ., target: /app}]}
    external_links: ["elsewhere:other"]
    mem_swappiness: 10
    oom_kill_disable: false
    pull_refresh_after: 1h
networks:
  back: {ipam: {config: [{subnet: 172.29.0.0/24}]}}
volumes:
  fresh:
secrets:
  token: {environment: TOKEN}
