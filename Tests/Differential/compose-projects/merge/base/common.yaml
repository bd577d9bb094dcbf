services:
  root:
    image: app:1
    environment: {A: root, B: root}
    volumes: [./base.conf:/etc/base.conf:ro, ./data:/data]
  app:
    extends: root
    build: ./source
    env_file: base.env
