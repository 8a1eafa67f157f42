apiVersion: v1
kind: ServiceAccount
metadata: {name: app}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: files}
data: {a: text}
---
apiVersion: v1
kind: Secret
metadata: {name: files}
stringData: {a: text}
---
apiVersion: v1
kind: Pod
metadata: {name: guaranteed}
spec:
  restartPolicy: Never
  serviceAccountName: app
  containers:
  - name: main
    image: $IMAGE
    resources: {limits: {cpu: 300m, memory: 64Mi}}
    env: [{name: HOSTNAME, value: of-the-manifest}]
    workingDir: /made/here
---
apiVersion: v1
kind: Pod
metadata: {name: burstable}
spec:
  restartPolicy: Never
  serviceAccountName: app
  hostname: named
  containers:
  - name: main
    image: $IMAGE
    resources: {requests: {cpu: 50m, memory: 512Mi}}
    securityContext: {capabilities: {add: [NET_ADMIN], drop: [CHOWN]}, seccompProfile: {type: Unconfined}}
---
apiVersion: v1
kind: Pod
metadata: {name: restricted}
spec:
  restartPolicy: Never
  serviceAccountName: app
  securityContext: {runAsUser: 101, runAsNonRoot: true, supplementalGroups: [7]}
  containers:
  - name: main
    image: $IMAGE
    resources: {requests: {cpu: 10m}}
    securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
---
apiVersion: v1
kind: Pod
metadata: {name: privileged}
spec:
  restartPolicy: Never
  serviceAccountName: app
  containers:
  - name: main
    image: $IMAGE
    securityContext: {privileged: true}
