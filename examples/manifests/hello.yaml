# The manifest of `gossip demo`: ten web servers behind a Service, a pod with a node selector, and a pod that fits
# nowhere. To apply it yourself: gossip apply -f examples/manifests/hello.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hello
  labels:
    app: hello
  annotations:
    gossip.dev/example: hello
spec:
  replicas: 10
  selector:
    matchLabels:
      app: hello
  template:
    metadata:
      labels:
        app: hello
    spec:
      runtimeClassName: process # a real process, no image needed
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        command: ["gossip", "hello", "--port", "8080"]
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: NODE_NAME
          valueFrom:
            fieldRef:
              fieldPath: spec.nodeName
        ports:
        - name: http
          containerPort: 8080
        resources:
          requests:
            cpu: 50m
            memory: 48Mi
---
apiVersion: v1
kind: Service
metadata:
  name: hello
spec:
  selector:
    app: hello
  ports:
  - name: http
    port: 80
    targetPort: 8080
---
apiVersion: v1
kind: Pod
metadata:
  name: on-ssd
spec:
  runtimeClassName: process
  terminationGracePeriodSeconds: 1
  nodeSelector:
    disk: ssd # the demo gives this label to one of its nodes
  containers:
  - name: sleep
    command: ["sleep", "3600"]
    resources:
      requests:
        cpu: 10m
        memory: 8Mi
---
apiVersion: v1
kind: Pod
metadata:
  name: too-big
spec:
  runtimeClassName: process
  containers:
  - name: sleep
    command: ["sleep", "3600"]
    resources:
      requests:
        cpu: "1000" # no machine has a thousand cores: it stays pending, and `gossip why too-big` says so
        memory: 8Mi
