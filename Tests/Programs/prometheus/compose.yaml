# Prometheus as its manual runs it: the tag 'latest', one mounted file, and the data in the image's VOLUME.
services:
  prometheus:
    image: ${REGISTRY}/prom/prometheus
    container_name: prometheus
    restart: unless-stopped
    ports:
      - 9090:9090
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml

  node-exporter:
    image: ${REGISTRY}/prom/node-exporter
    restart: unless-stopped
    command:
      - --collector.disable-defaults
      - --collector.time
