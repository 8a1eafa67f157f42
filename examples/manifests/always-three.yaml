# A Deployment with three replicas. Updates roll out one pod at a time, and a failed rollout is undone automatically.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: greeter
  annotations:
    gossip.dev/auto-rollback: "true"
spec:
  replicas: 3
  progressDeadlineSeconds: 60
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      app: greeter
  template:
    metadata:
      labels:
        app: greeter
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        command: ["gossip", "hello", "--port", "8080"]
        readinessProbe:
          httpGet:
            port: 8080
          periodSeconds: 2
        resources:
          requests:
            cpu: 50m
            memory: 48Mi
