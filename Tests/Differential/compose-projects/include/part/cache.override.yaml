services:
  cache:
    command: cache --size ${SIZE}
