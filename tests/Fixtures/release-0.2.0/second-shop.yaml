apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels:
    second: a
    stays: a
    gossip.dev/inventory-namespace: default
    gossip.dev/application: shop
  annotations:
    second: a
    stays: a
    gossip.dev/checksum: 3be50d23f2095d8e
  namespace: default
spec:
  replicas: 0
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
      - name: main
        image: web:2
