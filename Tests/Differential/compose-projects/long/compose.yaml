# The same keys in their long forms, with anchors.
name: long_form
x-common: &common
  image: shop:1
  environment: &variables
    LEVEL: debug
  labels: {team: shop}
x-restart: &restart {restart: always, image: other}
services:
  web:
    <<: [*common, *restart]
    environment:
      <<: *variables
      TEXT: "100% of $$HOME; \"quoted\" 'too' \\ and\na new line"
      NO: no
      TRUTH: True
      FRACTION: 1.10
      OCTAL: 010
      HEX: 0x1F
      GROUPED: 1_000
      POWER: 1e3
      MILLION: 1500000.0
      SMALL: 0.00001
      HUGE: 12345678901234567890123
      NINE: 09
      TIME: 22:22
      VERSION: 1.2.3
      FROM_SHELL:
    ports:
      - {target: 80, published: "8080", protocol: tcp, mode: host}
      - {target: 53, published: 5353, host_ip: 127.0.0.1, protocol: udp}
      - target: 443
    volumes:
      - {type: volume, source: data, target: /data, read_only: true, volume: {nocopy: true}}
      - {type: bind, source: ./uploads, target: /uploads}
      - {type: tmpfs, target: /cache, tmpfs: {size: 1m, mode: 0770}}
      - {type: volume, source: outside, target: /outside, volume: {subpath: part}}
      - {type: volume, source: memory, target: /memory}
    depends_on:
      migrate: {condition: service_completed_successfully}
      db: {condition: service_healthy, restart: true, required: true}
    command: [sh, -c, 'echo "$$1"; exit', "", ";"]
    entrypoint: [/bin/tini, "--", 'a "b"']
    networks:
      default: {aliases: [www, shop]}
    env_file:
      - {path: ./missing.env, required: false}
    ulimits:
      nofile: {soft: 1024, hard: 4096}
    sysctls: {net.core.somaxconn: 1024}
    tmpfs: [/run, "/tmp:size=1m"]
    dns: [192.0.2.53, 192.0.2.54]
    extra_hosts: {one: 192.0.2.1}
    secrets:
      - {source: token, target: api-token}
      - {source: key, target: /etc/key.pem, uid: "1", mode: 0400}
    configs:
      - {source: motd, target: /etc/motd, mode: 0440, uid: "7"}
    x-martlet:
      domains: [shop.example.org, {domain: shop.example.org/api, port: 443}]
      port: 80
  worker:
    <<: *common
    deploy:
      mode: replicated
      replicas: 3
      resources:
        limits: {cpus: "1.5", memory: 1G, pids: 50}
        reservations: {cpus: "0.25", memory: 64M}
      placement:
        constraints: [node.labels.disk == ssd]
        preferences: [{spread: node.labels.zone}]
      update_config: {parallelism: 2, delay: 10s, order: start-first}
      restart_policy: {condition: on-failure, delay: 5s}
  migrate:
    build:
      context: ./app
      dockerfile: Dockerfile.migrate
      args: [A=1, FROM_SHELL]
      target: migrate
  db:
    image: postgres:17
    healthcheck: {test: [CMD, pg_isready, -U, shop], interval: 5s}
    volumes: [data:/var/lib/postgresql/data]
volumes:
  data: {name: shop-data}
  outside: {external: true}
  memory: {driver: local, driver_opts: {type: tmpfs, device: tmpfs, o: size=1m}}
secrets:
  token: {environment: FROM_SHELL}
  key: {external: true, name: tls-key}
configs:
  motd: {content: "Hello ${FROM_SHELL}\n"}
