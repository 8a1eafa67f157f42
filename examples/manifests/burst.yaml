# Fifty idle pods, to see how fast they are placed.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: burst
spec:
  replicas: 50
  selector:
    matchLabels:
      app: burst
  template:
    metadata:
      labels:
        app: burst
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 0
      containers:
      - name: sleep
        command: ["sleep", "3600"]
        resources:
          requests:
            cpu: 10m
            memory: 8Mi
