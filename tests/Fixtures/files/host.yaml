apiVersion: apps/v1
kind: Deployment
metadata: { name: cache, labels: { stays: a, leaves: a } }
spec:
  minReadySeconds: 5
  selector: { matchLabels: { app: cache } }
  template:
    metadata: { labels: { app: cache } }
    spec:
      containers:
      - { name: main, image: "cache:1" }
      - { name: leaves, image: "sidecar:1" }
