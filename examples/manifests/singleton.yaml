# A singleton: at most one instance runs, even in a partition. It needs a majority of the voters: see `gossip voters`.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ledger
spec:
  replicas: 1
  selector:
    matchLabels:
      app: ledger
  template:
    metadata:
      labels:
        app: ledger
      annotations:
        gossip.dev/singleton: "true"
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 1
      containers:
      - name: main
        command: ["sleep", "86400"]
