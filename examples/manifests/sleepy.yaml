# A web server that stops when it is idle. The next connection to its Service starts it, and waits.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: sleepy
  annotations:
    gossip.dev/idle-timeout: 1s # short, for `gossip demo`
spec:
  selector:
    matchLabels:
      app: sleepy
  template:
    metadata:
      labels:
        app: sleepy
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        command: ["gossip", "hello", "--port", "8080"]
---
apiVersion: v1
kind: Service
metadata:
  name: sleepy
spec:
  selector:
    app: sleepy
  ports:
  - port: 80
    targetPort: 8080
