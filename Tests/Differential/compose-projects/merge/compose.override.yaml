services:
  web:
    environment:
      C: override
    ports: ["8080:80", "9090:90"]
    volumes: [other:/data]
    command: three
    dns: [192.0.2.2]
    cap_add: [KILL]
    labels: [b=3]
    depends_on:
      worker: {condition: service_healthy}
    healthcheck: {test: [CMD, two]}
    logging: {driver: journald}
    expose: !reset []
  db:
    ports: !override ["127.0.0.1:5433:5432"]
    user: !reset null
    labels: {gone: !reset null}
  extra:
    image: extra
volumes:
  other:
