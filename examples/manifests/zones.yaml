# Three replicas in different zones. A fourth would stay pending until there is a fourth zone, and `gossip why` says so.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: zones
spec:
  replicas: 3
  selector:
    matchLabels:
      app: zones
  template:
    metadata:
      labels:
        app: zones
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 1
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: topology.kubernetes.io/zone
            labelSelector:
              matchLabels:
                app: zones
      containers:
      - name: main
        command: ["sleep", "86400"]
        resources:
          requests:
            cpu: 100m
