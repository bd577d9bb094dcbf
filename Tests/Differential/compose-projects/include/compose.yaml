include:
  - part/compose.yaml
  - {path: [part/cache.yaml, part/cache.override.yaml], project_directory: ., env_file: part/cache.env}
services:
  web:
    image: web:${TAG}
    depends_on: [db, cache]
