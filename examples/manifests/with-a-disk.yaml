# A StatefulSet of three pods, each with its own volume. notes-0 always returns to the node that has its files.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: notes
spec:
  replicas: 3
  serviceName: notes
  selector:
    matchLabels:
      app: notes
  template:
    metadata:
      labels:
        app: notes
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 1
      containers:
      - name: write
        command: ["sh", "-c", "cd $GOSSIP_ROOT/data && date >> notes && cat notes && exec sleep 1000000"]
        volumeMounts:
        - name: data
          mountPath: /data
        resources:
          requests:
            cpu: 10m
            memory: 8Mi
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes: ["ReadWriteOnce"]
      resources:
        requests:
          storage: 100Mi
