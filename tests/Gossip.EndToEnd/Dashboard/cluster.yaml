# What the browser tests look at. Each test changes only objects of its own.
apiVersion: v1
kind: Secret
metadata: {name: password}
stringData: {value: correct-horse}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: ann-views}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects: [{kind: User, name: ann}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: only-deployments}
rules: [{apiGroups: [apps], resources: [deployments], verbs: [get, list]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: only-deployments}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: only-deployments}
subjects: [{kind: User, name: deployer}]
---
# Its log is whatever is appended to the file "said".
apiVersion: v1
kind: Pod
metadata:
  name: talker
  labels: {app: talker}
spec:
  runtimeClassName: process
  terminationGracePeriodSeconds: 0
  nodeSelector: {kubernetes.io/hostname: node-2}
  containers:
  - name: main
    command: [tail, -n, "+1", -s, "0.1", -f, "FOLDER/said"]
    env: [{name: PASSWORD, valueFrom: {secretKeyRef: {name: password, key: value}}}]
  - name: second
    command: [sh, -c, "echo from the second container; exec sleep 3600"]
---
apiVersion: v1
kind: Pod
metadata:
  name: never-ready
  labels: {app: talker}
spec:
  runtimeClassName: process
  terminationGracePeriodSeconds: 0
  nodeSelector: {kubernetes.io/hostname: node-2}
  containers:
  - name: main
    command: [sleep, "3600"]
    readinessProbe: {exec: {command: [sh, -c, "echo 'MARKUP'; exit 1"]}}
---
apiVersion: v1
kind: Service
metadata: {name: talker}
spec:
  selector: {app: talker}
  ports: [{port: 80}]
---
apiVersion: v1
kind: Pod
metadata: {name: too-big}
spec:
  runtimeClassName: process
  containers: [{name: main, command: [sleep, "3600"], resources: {requests: {cpu: "1000"}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  annotations: {kubernetes.io/change-cause: "MARKUP"}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 0
      nodeSelector: {kubernetes.io/hostname: node-2}
      containers: [{name: main, command: [sleep, "3600"]}]
---
# It runs on node-2, or on the node that a test adds and kills.
apiVersion: apps/v1
kind: Deployment
metadata: {name: survivor}
spec:
  replicas: 0
  selector: {matchLabels: {app: survivor}}
  template:
    metadata: {labels: {app: survivor}}
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 0
      nodeSelector: {role: survivor}
      containers: [{name: main, command: [sleep, "3600"]}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: ledger}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: ledger}
spec:
  selector: {matchLabels: {app: ledger}}
  template:
    metadata: {labels: {app: ledger}}
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 0
      nodeSelector: {kubernetes.io/hostname: node-2}
      volumes: [{name: data, persistentVolumeClaim: {claimName: ledger}}]
      containers: [{name: main, command: [sleep, "3600"]}]
---
# The only pod of node-1, which a test drains.
apiVersion: apps/v1
kind: Deployment
metadata: {name: guarded}
spec:
  selector: {matchLabels: {app: guarded}}
  template:
    metadata: {labels: {app: guarded}}
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 0
      nodeSelector: {kubernetes.io/hostname: node-1}
      containers: [{name: main, command: [sleep, "3600"]}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: guarded}
spec:
  minAvailable: 1
  selector: {matchLabels: {app: guarded}}
---
apiVersion: v1
kind: Service
metadata: {name: dozer}
spec: {selector: {app: dozer}, ports: [{port: 8099}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: dozer, annotations: {gossip.dev/idle-timeout: 1s}}
spec:
  selector: {matchLabels: {app: dozer}}
  template:
    metadata: {labels: {app: dozer}}
    spec:
      runtimeClassName: process
      terminationGracePeriodSeconds: 0
      nodeSelector: {kubernetes.io/hostname: node-2}
      containers: [{name: main, command: [sleep, "3600"], readinessProbe: {exec: {command: ["true"]}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: bad-second}
spec:
  runtimeClassName: process
  terminationGracePeriodSeconds: 0
  nodeSelector: {kubernetes.io/hostname: node-2}
  containers:
  - {name: main, command: [sleep, "3600"]}
  - {name: second, command: [sh, -c, "echo the second has crashed; exit 3"]}
---
apiVersion: v1
kind: Pod
metadata: {name: bad-init}
spec:
  runtimeClassName: process
  terminationGracePeriodSeconds: 0
  nodeSelector: {kubernetes.io/hostname: node-2}
  initContainers: [{name: migrate, command: [sh, -c, "echo the migration has crashed; exit 4"]}]
  containers: [{name: main, command: [sleep, "3600"]}]
---
apiVersion: v1
kind: Pod
metadata: {name: verbose}
spec:
  runtimeClassName: process
  terminationGracePeriodSeconds: 0
  nodeSelector: {kubernetes.io/hostname: node-2}
  containers: [{name: main, command: [sh, -c, "echo needle; seq 3000; exec sleep 3600"]}]
