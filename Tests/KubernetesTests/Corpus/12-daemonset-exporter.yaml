apiVersion: apps/v1
kind: DaemonSet
metadata: {name: node-exporter}
spec:
  selector: {matchLabels: {app: node-exporter}}
  template:
    metadata: {labels: {app: node-exporter}}
    spec:
      hostNetwork: true
      hostPID: true
      dnsPolicy: ClusterFirstWithHostNet
      nodeSelector: {role: monitored}
      containers:
        - name: exporter
          image: quay.io/prometheus/node-exporter:v1.8.2
          args: ["--path.rootfs=/host", "--web.listen-address=:9100", '--collector.filesystem.mount-points-exclude=^/(dev|proc|sys)($|/)']
          ports: [{name: metrics, containerPort: 9100, hostPort: 9100}]
          readinessProbe: {httpGet: {path: /, port: metrics}}
          volumeMounts: [{name: root, mountPath: /host, readOnly: true}]
      volumes: [{name: root, hostPath: {path: /, type: Directory}}]
