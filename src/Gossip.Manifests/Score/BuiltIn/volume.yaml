apiVersion: gossip.dev/v1
kind: Component
metadata:
  name: volume
spec:
  description: A persistent volume on one node
  inputs:
    size: { default: 1Gi, description: "It can grow, but not shrink" }
    storageClass: { description: "Such as replicated. By default, the cluster's" }
  outputs:
    claim: ${instance.name}
    source:
      persistentVolumeClaim:
        claimName: ${instance.name}
  objects:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: ${instance.name}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: ${inputs.storageClass}
        resources:
          requests:
            storage: ${inputs.size}
