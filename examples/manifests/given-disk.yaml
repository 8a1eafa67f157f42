# A PersistentVolume for an existing directory on one machine. The pod that claims it runs only there.
apiVersion: v1
kind: PersistentVolume
metadata:
  name: photos
spec:
  capacity:
    storage: 10Gi
  accessModes: ["ReadWriteOnce"]
  storageClassName: given
  persistentVolumeReclaimPolicy: Retain # keep the files when the claim is deleted
  hostPath:
    path: /tmp/photos
    type: DirectoryOrCreate
  # Add nodeAffinity to name the machine. Without it, the node that first runs the pod is used.
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: photos
spec:
  storageClassName: given
  accessModes: ["ReadWriteOnce"]
  resources:
    requests:
      storage: 1Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: album
spec:
  selector:
    matchLabels:
      app: album
  template:
    metadata:
      labels:
        app: album
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 1
      containers:
      - name: list
        command: ["sh", "-c", "while :; do ls $GOSSIP_ROOT/photos; sleep 60; done"]
        volumeMounts:
        - name: photos
          mountPath: /photos
        resources:
          requests:
            cpu: 10m
            memory: 8Mi
      volumes:
      - name: photos
        persistentVolumeClaim:
          claimName: photos
