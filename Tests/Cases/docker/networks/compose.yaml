x-probe: &probe
  image: ${REGISTRY}/behavior:plain
  environment: {SERVE: 80}
  x-martlet: {MachineID: n1}
services:
  vault:
    <<: *probe
    command: probe vault
    networks: [back]
  middle:
    <<: *probe
    command: probe middle
    depends_on: [vault]
    networks: [front, back]
    x-martlet: {MachineID: n2}
  outer:
    <<: *probe
    command: probe outer
    depends_on: [middle]
    networks: [front, edge]
networks:
  front:
  back: {internal: true}
  edge: {external: true}
