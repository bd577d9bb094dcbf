services:
  small:
    image: localhost/behavior
    pull_policy: never
    command: probe small
    mem_limit: 64m
    memswap_limit: 96m
    mem_reservation: 16m
    cpus: 0.5
    cpuset: "0"
    pids_limit: 50
  throttled:
    image: localhost/behavior
    pull_policy: never
    command: probe throttled
    cpu_quota: 25000
    cpu_period: 50000
    cpu_shares: 2048
    deploy: {resources: {limits: {memory: 48m}}}
    blkio_config: {weight: 300}
    cpu_rt_period: 1000000
    cpu_rt_runtime: 400000
    storage_opt: {size: 1G}
