services:
  db:
    image: db:${TAG}-${OWN}
    volumes: [./data:/data, logs:/logs]
volumes:
  logs:
