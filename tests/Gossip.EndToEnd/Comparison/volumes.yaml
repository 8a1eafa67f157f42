# Applied once for each $CONTEXT, the pod's security context.
apiVersion: v1
kind: PersistentVolume
metadata: {name: $NAME}
spec:
  storageClassName: ""
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Mi}
  local: {path: $HOST/$NAME-local}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node-1]}]}]}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: $NAME}
spec: {storageClassName: "", volumeName: $NAME, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: $NAME}
spec:
  restartPolicy: Never
  serviceAccountName: app
  securityContext: $CONTEXT
  volumes:
  - {name: empty, emptyDir: {}}
  - {name: memory, emptyDir: {medium: Memory}}
  - {name: config, configMap: {name: files, items: [{key: a, path: a}, {key: a, path: deep/b, mode: 0100}]}}
  - {name: secret, secret: {secretName: files, defaultMode: 0400}}
  - {name: fields, downwardAPI: {items: [{path: name, fieldRef: {fieldPath: metadata.name}}]}}
  - {name: projected, projected: {sources: [{configMap: {name: files}}, {serviceAccountToken: {path: token}}]}}
  - {name: optional, configMap: {name: absent, optional: true}}
  - {name: host, hostPath: {path: $HOST/$NAME/new/directory}}
  - {name: file, hostPath: {path: $HOST/$NAME.file, type: FileOrCreate}}
  - {name: used, hostPath: {path: $HOST/$NAME-used}}
  - {name: claim, persistentVolumeClaim: {claimName: $NAME}}
  containers:
  - name: main
    image: $IMAGE
    volumeMounts:
    - {name: empty, mountPath: /v/empty}
    - {name: memory, mountPath: /v/memory}
    - {name: config, mountPath: /v/config}
    - {name: secret, mountPath: /v/secret}
    - {name: fields, mountPath: /v/fields}
    - {name: projected, mountPath: /v/projected}
    - {name: host, mountPath: /v/host}
    - {name: file, mountPath: /v/file}
    - {name: used, mountPath: /v/used}
    - {name: claim, mountPath: /v/claim}
    - {name: empty, mountPath: /v/empty-part, subPath: new/part}
    - {name: memory, mountPath: /v/memory-part, subPath: part}
    - {name: used, mountPath: /v/used-part, subPath: part}
    - {name: claim, mountPath: /v/claim-part, subPath: part}
    - {name: secret, mountPath: /v/secret-part, subPath: a}
    - {name: optional, mountPath: /v/absent, subPath: absent}
