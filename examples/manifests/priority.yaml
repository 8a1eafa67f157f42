# A PriorityClass, and a low-priority Deployment that nearly fills five 4-CPU nodes. urgent.yaml preempts it.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: urgent
value: 1000
description: Takes the place of what has no priority.
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: batch
spec:
  replicas: 18
  selector:
    matchLabels:
      app: batch
  template:
    metadata:
      labels:
        app: batch
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 1
      containers:
      - name: main
        command: ["sleep", "86400"]
        resources:
          requests:
            cpu: "1"
