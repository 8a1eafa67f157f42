# A pod whose containers share an address and a volume. An init container writes a page, a sidecar updates a clock,
# and the main container serves both. It also has readiness and liveness probes and a preStop hook.
# Needs nodes that run images (root and runc, or Docker or Podman), and any image that contains busybox.
apiVersion: v1
kind: ConfigMap
metadata:
  name: guest-page
data:
  greeting: Welcome, guest.
---
apiVersion: v1
kind: Pod
metadata:
  name: guest-page
  labels:
    app: guest-page
spec:
  terminationGracePeriodSeconds: 5
  initContainers:
  - name: write
    image: busybox:1.36
    command: ["sh", "-c", "echo \"$(GREETING)\" > /page/index.html"]
    env:
    - name: GREETING
      valueFrom:
        configMapKeyRef:
          name: guest-page
          key: greeting
    volumeMounts:
    - name: page
      mountPath: /page
  - name: clock # restartPolicy Always makes it a sidecar: it runs as long as the pod does
    image: busybox:1.36
    restartPolicy: Always
    command: ["sh", "-c", "while true; do date > /page/now.txt; sleep 1; done"]
    volumeMounts:
    - name: page
      mountPath: /page
  containers:
  - name: web
    image: busybox:1.36
    command: ["httpd", "-f", "-v", "-p", "8080", "-h", "/page"]
    ports:
    - name: http
      containerPort: 8080
    readinessProbe:
      httpGet:
        path: /now.txt
        port: http
      periodSeconds: 1
    livenessProbe:
      exec:
        command: ["test", "-s", "/page/index.html"]
      periodSeconds: 2
    lifecycle:
      preStop:
        exec:
          command: ["sh", "-c", "echo closed > /page/index.html"]
    resources:
      requests:
        cpu: 20m
        memory: 16Mi
      limits:
        cpu: 200m
        memory: 64Mi
    volumeMounts:
    - name: page
      mountPath: /page
  volumes:
  - name: page
    emptyDir:
      sizeLimit: 8Mi
---
apiVersion: v1
kind: Service
metadata:
  name: guest-page
spec:
  selector:
    app: guest-page
  ports:
  - name: http
    port: 80
    targetPort: http
