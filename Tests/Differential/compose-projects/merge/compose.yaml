services:
  web:
    extends: {file: base/common.yaml, service: app}
    environment: [B=web, C=web]
    ports: ["8080:80", "8443:443"]
    volumes: [./data:/data, ./logs:/logs]
    command: [one, two]
    dns: 192.0.2.1
    cap_add: [CHOWN]
    labels: {a: "1", b: "2"}
    depends_on: [db]
    healthcheck: {test: [CMD, one], interval: 5s}
    logging: {driver: syslog, options: {tag: web}}
    expose: [1000]
  worker:
    extends: db
    environment: {ROLE: worker}
  db:
    image: db:1
    environment: {ROLE: db, USER: shop}
    labels: {kept: a, gone: b}
    ports: ["127.0.0.1:5432:5432"]
    user: db
