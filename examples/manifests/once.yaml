# A pod that runs to completion. It fails once, is restarted by its restart policy, and then succeeds.
# After that, `kubectl get pod once` shows Completed.
apiVersion: v1
kind: Pod
metadata:
  name: once
spec:
  runtimeClassName: process
  restartPolicy: OnFailure
  activeDeadlineSeconds: 120
  containers:
  - name: count
    # The working directory survives a container restart.
    command: ["sh", "-c", "test -e tried || { touch tried; echo first try; exit 1; }; echo second try; exit 0"]
    resources:
      requests:
        cpu: 10m
        memory: 8Mi
