x-probe: &probe
  image: ${REGISTRY}/behavior:plain
  volumes: [/srv/cases:/out]
services:
  migrate:
    <<: *probe
    command: sh -c 'sleep 1; echo migrated >>/out/migrate'
  always:
    <<: *probe
    command: probe always
    restart: always
    depends_on: {migrate: {condition: service_completed_successfully}}
    post_start: [{command: sh -c 'echo "$$(id -u) $$PWD $$A" >/tmp/hook', user: app, working_dir: /www, environment: [A=b]}]
    pre_stop: [{command: sh -c 'echo hook >>/out/always'}]
  retried:
    <<: *probe
    command: probe retried
    restart: on-failure
  once:
    <<: *probe
    command: probe once
    restart: "no"
  script:
    <<: *probe
    command: probe script
  policy:
    <<: *probe
    command: probe policy
    deploy: {restart_policy: {condition: any}}
    environment: {LINGER: 8}
    stop_grace_period: 1s
  checked:
    <<: *probe
    command: probe checked
    healthcheck: {test: [CMD, test, "!", -e, /out/checked.sick], interval: 1s, retries: 1}
  by-image:
    <<: *probe
    image: ${REGISTRY}/behavior:server
    command: probe by-image
    environment: {SERVE: 8080}
    restart: unless-stopped
  unchecked:
    <<: *probe
    image: ${REGISTRY}/behavior:server
    command: probe unchecked
    healthcheck: {disable: true}
