apiVersion: apps/v1
kind: Deployment
metadata: { name: web, labels: { first: a, stays: a }, annotations: { first: a, stays: a } }
spec:
  replicas: 0
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: main, image: "web:1" }] }
