# A gang of five workers: either all of them fit, or none starts.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: train
spec:
  replicas: 5
  selector:
    matchLabels:
      app: train
  template:
    metadata:
      labels:
        app: train
      annotations:
        gossip.dev/gang: train/5
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 1
      containers:
      - name: worker
        command: ["sleep", "86400"]
        resources:
          requests:
            cpu: "3"
