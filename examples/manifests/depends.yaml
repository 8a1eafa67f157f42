# A dependency: the clerk starts only when the bank is ready, and restarts after the bank was lost.
#   gossip apply -f examples/manifests/depends.yaml      the clerk waits for the bank's first ready endpoint
#   kubectl delete pod bank                              the clerk is stopped
#   gossip apply -f examples/manifests/depends.yaml      the bank returns, and the clerk starts again
apiVersion: v1
kind: Service
metadata:
  name: bank
spec:
  selector:
    app: bank
  ports:
  - port: 80
    targetPort: 8080
---
apiVersion: v1
kind: Pod
metadata:
  name: bank
  labels:
    app: bank
spec:
  runtimeClassName: process
  terminationGracePeriodSeconds: 1
  containers:
  - name: web
    command: ["gossip", "hello", "--port", "8080"]
    readinessProbe:
      httpGet:
        path: /
        port: 8080
      periodSeconds: 1
    resources:
      requests:
        cpu: 20m
        memory: 48Mi
---
apiVersion: v1
kind: Pod
metadata:
  name: clerk
  annotations:
    gossip.dev/depends-on: svc/bank
    gossip.dev/on-dependency-loss: restart
spec:
  runtimeClassName: process
  terminationGracePeriodSeconds: 1
  containers:
  - name: clerk
    command: ["sh", "-c", "echo at work; exec sleep 3600"]
    resources:
      requests:
        cpu: 10m
        memory: 8Mi
