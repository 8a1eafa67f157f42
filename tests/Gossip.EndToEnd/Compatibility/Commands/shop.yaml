apiVersion: v1
kind: ConfigMap
metadata: {name: theme}
data: {colour: blue}
---
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  runtimeClassName: process
  nodeName: fixture
  terminationGracePeriodSeconds: 0
  containers: [{name: main, command: [sh, -c, "echo hello; exec sleep 1000"], resources: {requests: {cpu: 500m}}}]
