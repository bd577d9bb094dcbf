services:
  writer:
    image: ${REGISTRY}/behavior:plain
    command: probe writer
    volumes:
      - seeded:/seed
      - {type: volume, source: bare, target: /other-seed, volume: {nocopy: true}}
      - /anonymous
      - ./site:/site
      - ./app.conf:/etc/app.conf:ro
      - /srv/cases/made/below:/made
      - /data/app:/top
      - /data:/whole:ro
      - {type: tmpfs, target: /sized, tmpfs: {size: 1m, mode: 0o750}}
    tmpfs:
      - /scratch
      - /www
      - /owned:mode=755,uid=1009,gid=1010
      - /programs:exec,size=2m,uid=1009
    secrets: [password, {source: token, target: /etc/token}]
    configs: [filed, {source: inline, target: /etc/inline, uid: "12", gid: "34", mode: 0o440}]
    healthcheck: {test: test -e /seed/written, interval: 1s, retries: 100}
  reader:
    image: ${REGISTRY}/behavior:plain
    command: probe reader
    user: app
    read_only: true
    depends_on: {writer: {condition: service_healthy}}
    volumes:
      - seeded:/seed:ro
      - {type: volume, source: seeded, target: /part, volume: {subpath: folder}}
      - memory:/memory
    tmpfs: /scratch
    cap_add: [NET_ADMIN]
    secrets: [password]
volumes:
  seeded:
  bare:
  memory: {driver_opts: {type: tmpfs, device: tmpfs, o: "size=3m,uid=1000"}}
secrets:
  password: {file: password.txt}
  token: {environment: TOKEN}
configs:
  filed: {file: app.conf}
  inline: {content: "token: ${TOKEN}"}
