apiVersion: v1
kind: ConfigMap
metadata: {name: shop}
data: {DB: "orders:5433", index.html: "kubernetes\n"}
---
apiVersion: v1
kind: Secret
metadata: {name: login}
stringData: {password: opensesame, root: /app}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: orders}
spec:
  selector: {matchLabels: {app: orders}}
  template:
    metadata: {labels: {app: orders}}
    spec:
      volumes: [{name: rows, configMap: {name: shop}}]
      containers:
        - name: orders
          image: 10.99.0.254:5000/cases/probe:1
          command: [httpd, -f, -h, /www]
          volumeMounts: [{name: rows, mountPath: /www}]
---
apiVersion: v1
kind: Service
metadata: {name: orders}
spec:
  selector: {app: orders}
  ports: [{port: 5433, targetPort: 80}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: front}
spec:
  replicas: 2
  selector: {matchLabels: {app: front}}
  template:
    metadata: {labels: {app: front}}
    spec:
      volumes: [{name: login, secret: {secretName: login}}]
      containers:
        - name: front
          image: 10.99.0.254:5000/cases/probe:1
          command: [httpd, -f, -h, $(ROOT)]
          env:
            - {name: DB, valueFrom: {configMapKeyRef: {name: shop, key: DB}}}
            - {name: ROOT, valueFrom: {secretKeyRef: {name: login, key: root}}}
          ports: [{name: http, containerPort: 80}]
          readinessProbe: {tcpSocket: {port: http}, periodSeconds: 1}
          volumeMounts: [{name: login, mountPath: /etc/shop}]
---
apiVersion: v1
kind: Service
metadata: {name: front}
spec:
  selector: {app: front}
  ports: [{port: 8084, targetPort: http}]
