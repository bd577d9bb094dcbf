services:
  app:
    image: app:${TAG:-latest}
    env_file: [first.env, second.env]
    ports: ["${PORT}:80", "${NONE:-}:81"]
    init: ${INIT}
    environment:
      PLAIN: $SET and ${SET}s and $SET_not $NONE.
      DEFAULTS: ${NONE-a} ${EMPTY-b} ${EMPTY:-c} ${SET:-d}
      ALTERNATIVES: ${NONE+a} ${EMPTY+b} ${EMPTY:+c} ${SET:+d}
      REQUIRED: ${SET:?needed} ${EMPTY?needed}
      NESTED: ${NONE:-${EMPTY:-${SET}}}
      BRACES: '${NONE:-{"a":{"b":1}}} and ${SET:-{x}y}'
      DOLLARS: $$SET $${SET} $$$SET $ $1 end$
      PROJECT: ${COMPOSE_PROJECT_NAME}
      SHELL_WINS: ${FROM_SHELL}
      DERIVED: ${DERIVED}
      NOT_RECURSIVE: ${LITERAL}
  tools:
    image: tools
    profiles: [tools]
  debug:
    image: debug
    profiles: [debug]
