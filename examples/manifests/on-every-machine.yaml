# A DaemonSet: one pod on every node, including nodes that join later.
# To follow an update: kubectl rollout status ds/heartbeat
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: heartbeat
spec:
  selector:
    matchLabels:
      app: heartbeat
  template:
    metadata:
      labels:
        app: heartbeat
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 1
      containers:
      - name: beat
        command: ["sh", "-c", "while :; do date; sleep 60; done"]
        resources:
          requests:
            cpu: 10m
            memory: 8Mi
