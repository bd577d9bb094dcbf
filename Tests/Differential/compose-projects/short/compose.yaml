# Every common key, in its short form.
version: "3.9"
services:
  web:
    image: nginx:1.27
    ports: [80, "8080:80", "127.0.0.1:9000:9000", "53:53/udp", "6000-6002:7000-7002", "[::1]:81:81", 22:22, "90-95:99"]
    volumes:
      - ./site.conf:/etc/nginx/conf.d/site.conf:ro,z
      - ./data/:/data/
      - cache:/var/cache:nocopy
      - /scratch
      - /srv/media:/media:rw,rshared
      - /var/run/docker.sock:/var/run/docker.sock
      - ./state.db:/state.db
    environment: [A=1, "B=two words", C=, D=a=b, UNSET, FROM_SHELL]
    restart: unless-stopped
    depends_on: [db]
    command: nginx -g 'daemon off;' "a \"b\"" c\ d "" $$(e f)
    networks: [front, back]
    container_name: shop_web
    healthcheck:
      test: curl -f http://localhost/ || exit 1
      interval: 1m30s
      timeout: 500ms
      retries: 5
      start_period: 40s
    expose: [3000, "4000-4002", 5000/udp]
    env_file: web.env
    hostname: front
    entrypoint: /entry.sh --flag
    labels: [a=b, c]
    cap_add: [NET_ADMIN]
    cap_drop: [ALL]
    ulimits: {nproc: 65535}
    secrets: [token]
    configs: [motd]
    sysctls: [net.core.somaxconn=1024, net.ipv4.ip_local_port_range=1024 65000]
    tmpfs: /run
    tty: true
    user: 1000:1000
    init: true
    privileged: false
    read_only: true
    security_opt: [no-new-privileges:true, seccomp=unconfined]
    shm_size: 1.5g
    stdin_open: true
    stop_grace_period: 2m
    devices: [/dev/null:/dev/nothing:rw]
    dns: 192.0.2.53
    logging: {driver: json-file, options: {max-size: 10m}}
    pids_limit: 100
    platform: linux/amd64
    pull_policy: always
    stop_signal: SIGQUIT
    working_dir: /my app
    extra_hosts: ["one:192.0.2.1", "two=2001:db8::1", "gateway:host-gateway"]
    links: ["db:database"]
    mem_limit: 512m
    cpus: 0.5
  db:
    build: .
    restart: "no"
    command: run && never
  sidecar:
    image: busybox
    network_mode: service:db
    volumes_from: ["web:ro"]
  debug:
    image: busybox
    profiles: [debug]
volumes:
  cache:
networks:
  front:
  back:
secrets:
  token: {file: ./token.txt}
configs:
  motd: {file: site.conf}
