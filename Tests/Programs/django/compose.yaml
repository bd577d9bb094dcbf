# A Django site with uploads and a Celery worker. Its tables are made by
#     martlet compose run --rm web python manage.py migrate
x-site: &site
  build: .
  restart: unless-stopped
  env_file: site.env
  volumes:
    - media:/app/media
  depends_on:
    db: {condition: service_healthy}
    redis: {condition: service_started}

services:
  web:
    <<: *site
    deploy:
      replicas: 2
      update_config: {order: start-first}
    x-martlet:
      domains: [photos.test]

  worker:
    <<: *site
    command: celery --app photos.tasks worker --concurrency 1 --without-mingle --without-gossip
    healthcheck: {disable: true}

  db:
    image: ${REGISTRY}/library/postgres:17
    restart: unless-stopped
    env_file: site.env
    volumes:
      - postgres_data:/var/lib/postgresql/data/
    healthcheck:
      test: [CMD-SHELL, "pg_isready -U $${POSTGRES_USER} -d $${POSTGRES_DB}"]
      interval: 10s

  redis:
    image: ${REGISTRY}/library/redis:8
    restart: unless-stopped
    command: --appendonly yes

volumes:
  media:
  postgres_data:
