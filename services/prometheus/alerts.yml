# Prometheus alert rules for Martlet; see docs/reference/health.md. Add this file to `rule_files`.
groups:
  - name: martlet
    rules:
      # Every member's scheduler reports the same problems, so the instance is dropped.
      - alert: MartletProblem
        expr: max by (id, kind, severity, subject) (martlet_problem)
        for: 1m
        annotations:
          summary: "{{ $labels.subject }}: {{ $labels.kind }}. See 'martlet health'."
      - alert: MartletHealthUnknown
        expr: absent(martlet_problems)
        for: 5m
        labels: {severity: error}
        annotations:
          summary: "No scheduler reports the cluster's problems."
      - alert: MartletUnitRestartsOften
        expr: max by (unit) (increase(martlet_unit_restarts_total[1h])) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.unit }} was restarted more than 5 times in an hour."
      - alert: MartletRouteNotListening
        expr: martlet_route_listening == 0
        for: 5m
        labels: {severity: error}
        annotations:
          summary: "The route to {{ $labels.service }} cannot open {{ $labels.address }} on {{ $labels.instance }}."
      - alert: MartletRouteConnectionsFail
        expr: rate(martlet_route_failed_connections_total[5m]) / rate(martlet_route_connections_total[5m]) > 0.05
        for: 5m
        labels: {severity: error}
        annotations:
          summary: "More than 5% of the connections to {{ $labels.service }} fail on {{ $labels.instance }}."
      - alert: MartletDNSForwardingFails
        expr: rate(martlet_dns_forward_failures_total[5m]) / rate(martlet_dns_forwarded_queries_total[5m]) > 0.25
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 25% of the queries for external names fail on {{ $labels.instance }}."
      - alert: MartletStoreElectsOften
        expr: increase(etcd_server_leader_changes_seen_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has seen frequent elections: a disk, the network or the CPU is slow."
      - alert: MartletStoreDiskSlow
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One in 100 syncs of the WAL takes more than 100 ms on {{ $labels.instance }}."
      - alert: MartletStoreWritesFail
        expr: rate(etcd_server_proposals_failed_total[5m]) > 0 or rate(martlet_store_proposals_refused_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} fails or refuses writes."
      - alert: MartletFileDescriptorsRunOut
        expr: process_open_fds / process_max_fds > 0.8 and on (instance) (martlet_build_info or etcd_server_has_leader)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The daemon at {{ $labels.instance }} has used 80% of its file descriptors."
