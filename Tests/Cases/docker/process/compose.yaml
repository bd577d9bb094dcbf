services:
  plain:
    image: ${REGISTRY}/behavior:plain
    command: probe plain
  shaped:
    image: ${REGISTRY}/behavior:shaped
    volumes: [/srv/cases:/out]
  tuned:
    extends: {file: base.yaml, service: base}
    entrypoint: [probe, tuned, "a b"]
    command: one 'two three' "" $$HOME 100%
    user: "1234:5678"
    group_add: [audio, "99"]
    working_dir: /not/in the image
    env_file: tuned.env
    environment:
      BOTH: from environment
      FROM_IMAGE: replaced
      EMPTY: ""
      UMASK: 022
      VERSION: 1.10
      LINES: "a\r\nb\r\n"
    labels: {note: "it's 100% $$A"}
    label_file: tuned.labels
    annotations: {org.example.note: a b}
    sysctls: {net.core.somaxconn: 77, net.ipv4.ip_unprivileged_port_start: 500}
    ulimits: {nofile: {soft: 100, hard: 200}, core: 0}
    oom_score_adj: 300
    shm_size: 2m
    init: true
    stop_signal: SIGUSR1
    volumes: [/srv/cases:/out]
  locked:
    image: ${REGISTRY}/behavior:plain
    command: probe locked
    working_dir: /www
    cap_drop: [ALL]
    cap_add: [chown, CAP_NET_ADMIN]
    security_opt: ["no-new-privileges:true", seccomp=unconfined]
    tty: true
    stdin_open: true
    runtime: runc
    pull_policy: missing
    x-martlet: {Pack: true}
  unused:
    image: ${REGISTRY}/behavior:plain
    command: probe unused
    profiles: [debug]
