# A service with a volume and a port that is not HTTP, as a Git server with SSH has.
name: tcp
services:
  server:
    image: redis:7
    command: redis-server --protected-mode no --appendonly yes --dir /data --port 2222
    volumes: [data:/data]
    ports: ["2222:2222"]
    x-martlet: {ports: ["2222:2222"]}
volumes: {data: {}}
