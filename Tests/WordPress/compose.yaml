# WordPress with MariaDB, from Debian's packages. Run ./prepare once, and then 'martlet compose up' in this folder.
name: blog

x-wordpress: &wordpress
  environment:
    DOMAIN: ${DOMAIN:-blog.localhost}
  secrets: [db_password]
  configs:
    - {source: wordpress, target: /etc/wordpress/config-default.php}

services:
  web:
    <<: *wordpress
    build: {context: images, target: web}
    volumes: [./apache.conf:/etc/apache2/sites-enabled/000-default.conf:ro]
    depends_on:
      install: {condition: service_completed_successfully}
    healthcheck:
      test: [CMD, php, -r, 'exit(file_get_contents("http://127.0.0.1/healthz") === false ? 1 : 0);']
      interval: 5s
    deploy:
      replicas: 2
    x-martlet:
      domains: ["${DOMAIN:-blog.localhost}"]
      port: 80

  install:
    <<: *wordpress
    build: {context: images, target: wordpress}
    command: php /install.php
    volumes: [./install.php:/install.php:ro]
    depends_on:
      db: {condition: service_healthy}

  db:
    build: {context: images, target: db}
    volumes: [./data:/var/lib/mysql]
    secrets: [db_password]
    healthcheck:
      test: mariadb-admin --host=127.0.0.1 --skip-ssl ping
      interval: 5s

configs:
  wordpress: {file: config.php}

secrets:
  db_password: {file: db-password.txt}
