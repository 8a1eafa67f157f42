# Apply priority.yaml first. This uses its PriorityClass, and preempts pods of its Deployment.
apiVersion: v1
kind: Pod
metadata:
  name: urgent
  labels:
    app: urgent
spec:
  runtimeClassName: process
  priorityClassName: urgent
  terminationGracePeriodSeconds: 1
  containers:
  - name: main
    command: ["sleep", "86400"]
    resources:
      requests:
        cpu: "3"
