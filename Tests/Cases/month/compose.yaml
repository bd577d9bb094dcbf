# The application of Tests/Soak/month.py. Its image has Redis and BusyBox.
name: lab
x-app: &app
  image: redis:7
  environment: {BROKEN: "${BROKEN:-}", GREETING: "${GREETING:-hello}"}
services:
  db:
    image: redis:7
    command: redis-server --protected-mode no --appendonly yes --appendfsync always --dir /data
    expose: [6379]
    mem_limit: 256m
    volumes: [data:/data, dumps:/dumps]
  migrate:
    <<: *app
    command: sh -c "RELEASE=${RELEASE:-1} exec sh /migrate.sh"
    restart: "no"
    volumes: [./migrate.sh:/migrate.sh:ro]
    depends_on: [db]
  web:
    <<: *app
    command: sh -c "RELEASE=${RELEASE:-1} exec sh /web.sh"
    working_dir: /tmp
    volumes: [./web.sh:/web.sh:ro]
    secrets: [token]
    expose: [8080]
    depends_on: {migrate: {condition: service_completed_successfully}}
    deploy: {replicas: "${REPLICAS:-1}", resources: {limits: {cpus: "0.5", memory: 64m}}}
    x-martlet: {domains: ["${DOMAIN:-lab.test}"]}
volumes:
  data: {x-martlet: {standby: 1m}}
  dumps: {}
secrets: {token: {file: token.txt}}
