# For 'promtool test rules'.
rule_files: [../../../services/prometheus/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - series: 'martlet_problem{instance="m1",id="machine/m3",kind="machine-offline",severity="error",subject="m3"}'
        values: 1x10
      - series: 'martlet_problem{instance="m2",id="machine/m3",kind="machine-offline",severity="error",subject="m3"}'
        values: 1x10
      - series: 'martlet_problems{instance="m1",severity="error"}'
        values: 1x10
      - series: 'martlet_route_connections_total{instance="m1",service="web"}'
        values: 0+100x20
      - series: 'martlet_route_failed_connections_total{instance="m1",service="web"}'
        values: 0+10x20
    alert_rule_test:
      - eval_time: 2m
        alertname: MartletProblem
        exp_alerts:
          - exp_labels: {id: machine/m3, kind: machine-offline, severity: error, subject: m3}
            exp_annotations: {summary: "m3: machine-offline. See 'martlet health'."}
      - {eval_time: 10m, alertname: MartletHealthUnknown, exp_alerts: []}
      - eval_time: 25m
        alertname: MartletHealthUnknown
        exp_alerts:
          - exp_labels: {severity: error}
            exp_annotations: {summary: "No scheduler reports the cluster's problems."}
      - eval_time: 10m
        alertname: MartletRouteConnectionsFail
        exp_alerts:
          - exp_labels: {instance: m1, service: web, severity: error}
            exp_annotations: {summary: "More than 5% of the connections to web fail on m1."}
