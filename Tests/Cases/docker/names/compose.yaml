services:
  db:
    image: ${REGISTRY}/behavior:plain
    command: probe db
    environment: {SERVE: 80 4001 5432}
    container_name: the_database
    hostname: primary
    networks: {default: {aliases: [sql, db.internal.shop]}}
    ports: ["18080:5432", "127.0.0.1:18081:80"]
  api:
    image: ${REGISTRY}/behavior:plain
    command: probe api
    environment: {SERVE: 80}
    expose: [80]
    scale: 2
  client:
    image: ${REGISTRY}/behavior:plain
    command: probe client
    depends_on: [db, api]
    links: ["db:linked"]
    extra_hosts: ["one=192.0.2.1", "two:192.0.2.2", "gateway:host-gateway"]
    dns_search: [example.test]
    dns_opt: ["timeout:3"]
