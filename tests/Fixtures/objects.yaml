# Every kind that data format 1 could store. Some fields spell out their defaults, which later versions do not store.
apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {team: sales}}
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: urgent}
value: 1000
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: shop, annotations: {note: "<kept> & whole"}}
data: {greeting: "grüße", count: "1"}
binaryData: {bytes: AAEC/w==}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: gone-early}
data: {a: "1"}
---
apiVersion: v1
kind: Secret
metadata: {name: password, namespace: shop}
type: Opaque
stringData: {password: correct horse}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: shop}
spec: {type: ClusterIP, selector: {app: web}, ports: [{port: 80, targetPort: 8080, protocol: TCP}]}
---
apiVersion: v1
kind: Service
metadata: {name: headless, namespace: shop}
spec: {clusterIP: None, selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web, namespace: shop}
spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      runtimeClassName: process
      priorityClassName: urgent
      restartPolicy: Always
      containers:
      - name: main
        image: none
        command: [sleep, "120"]
        resources: {}
        ports: [{containerPort: 8080, protocol: TCP}]
        envFrom: [{secretRef: {name: password}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: gone-late}
spec:
  selector: {matchLabels: {app: gone}}
  template:
    metadata: {labels: {app: gone}}
    spec: {runtimeClassName: process, containers: [{name: main, image: none, command: [sleep, "120"]}]}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: set}
spec:
  replicas: 1
  selector: {matchLabels: {app: set}}
  template:
    metadata: {labels: {app: set}}
    spec: {runtimeClassName: process, containers: [{name: main, image: none, command: [sleep, "120"]}]}
---
apiVersion: v1
kind: ReplicationController
metadata: {name: controller}
spec:
  replicas: 1
  selector: {app: controller}
  template:
    metadata: {labels: {app: controller}}
    spec: {runtimeClassName: process, containers: [{name: main, image: none, command: [sleep, "120"]}]}
---
apiVersion: v1
kind: Pod
metadata: {name: bare}
spec: {runtimeClassName: process, restartPolicy: Always, containers: [{name: main, image: none, command: [sleep, "120"]}]}
---
apiVersion: v1
kind: Pod
metadata: {name: finished}
spec: {runtimeClassName: process, restartPolicy: Never, containers: [{name: main, image: none, command: [sleep, "0"]}]}
