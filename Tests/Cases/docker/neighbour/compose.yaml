# It runs beside the project `networks`, and has no cases of its own.
x-server: &server
  image: ${REGISTRY}/behavior:plain
  command: httpd -f -p 80 -h /www
  stop_grace_period: 0s
  x-martlet: {MachineID: n1}
services:
  private:
    <<: *server
    environment: {service: private}
    ports: ["18090:80"]
  shared:
    <<: *server
    environment: {service: shared}
    networks: [default, edge]
networks:
  edge: {name: edge}
