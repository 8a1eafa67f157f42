# More to look at in `gossip demo --ui`: workers that write a log, and an agent on every node.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: worker
spec:
  replicas: 8
  selector:
    matchLabels:
      app: worker
  template:
    metadata:
      labels:
        app: worker
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 0
      containers:
      - name: work
        command: ["sh", "-c", "while sleep 2; do date '+%T finished a batch'; done"]
        resources:
          requests:
            cpu: 750m # five nodes have room for all eight, and so do two, but one has not
            memory: 1Gi
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: agent
spec:
  selector:
    matchLabels:
      app: agent
  template:
    metadata:
      labels:
        app: agent
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 0
      containers:
      - name: sleep
        command: ["sleep", "86400"]
        resources:
          requests:
            cpu: 100m
            memory: 128Mi
