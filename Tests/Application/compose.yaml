# A small shop. Run ./prepare once, and then 'martlet compose up' in this folder.
name: shop

services:
  web:
    build: {context: images, target: web}
    environment: &clients
      PGHOST: db
      CACHE_HOST: cache
    secrets: [db-password]
    depends_on:
      db: {condition: service_healthy}
      cache: {condition: service_started}
    expose: [8080]
    healthcheck:
      test: wget -qO- http://127.0.0.1:8080/healthz
      interval: 5s
      timeout: 5s
    deploy:
      replicas: 3
    x-martlet:
      domains: ["${DOMAIN:-shop.localhost}"]

  db:
    build: {context: images, target: db}
    volumes: [pgdata:/var/lib/postgresql]
    secrets: [db-password]
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1]
      interval: 5s

  cache:
    build: {context: images, target: cache}

  report:
    build: {context: images, target: web}
    command: python3 /app/report.py
    environment: *clients
    secrets: [db-password]
    x-martlet:
      schedule: "*-*-* 03:00:00"

  # Two copies would send each invoice twice.
  invoices:
    build: {context: images, target: db}
    command: /app/record-run invoices 1
    restart: always
    secrets: [db-password]
    depends_on:
      db: {condition: service_healthy}

  # It stands for an import of first data, which must not be repeated.
  seed:
    build: {context: images, target: db}
    command: /app/record-run seed
    restart: "no"
    secrets: [db-password]
    depends_on:
      db: {condition: service_healthy}

volumes:
  pgdata:

secrets:
  db-password:
    file: db-password.txt
