# Objects that leave out what Kubernetes then adds. Those with the label "keep" stay, and come well before the objects that they affect,
# because Kubernetes' plugins read them from caches.
---
{apiVersion: v1, kind: LimitRange, metadata: {name: defaults, labels: {keep: a}},
 spec: {limits: [{type: Container, default: {memory: 64Mi}, defaultRequest: {memory: 32Mi}}]}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: puller, labels: {keep: a}}, imagePullSecrets: [{name: registry}]}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: silent, labels: {keep: a}}, automountServiceAccountToken: false}
---
{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: usual, labels: {keep: a}}, value: 7, globalDefault: true}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: sparse}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: sparse},
 aggregationRule: {clusterRoleSelectors: [{matchLabels: {a: b}}]}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: sparse}}
---
{apiVersion: v1, kind: Secret, metadata: {name: sparse}}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: sparse}}
---
{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: sparse}}
---
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: sparse}}
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: sparse}, addressType: IPv4}
---
{apiVersion: v1, kind: Service, metadata: {name: sparse}, spec: {type: NodePort, ports: [{port: 80}]}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: sparse},
 spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: batch/v1, kind: CronJob, metadata: {name: sparse}, spec: {schedule: "@yearly", jobTemplate: {spec: {template: {spec: {
  serviceAccountName: puller, restartPolicy: Never, containers: [{name: a, image: a}]}}}}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: sparse}, spec: {nodeSelector: {nowhere: a}, containers: [{name: a, image: a}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: puller}, spec: {nodeSelector: {nowhere: a}, serviceAccountName: puller,
  priorityClassName: system-node-critical, tolerations: [{key: node.kubernetes.io/not-ready, operator: Exists}],
  initContainers: [{name: first, image: a}], containers: [{name: a, image: a, resources: {limits: {memory: 128Mi}}}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: silent}, spec: {nodeSelector: {nowhere: a}, serviceAccountName: silent,
  tolerations: [{operator: Exists}], containers: [{name: a, image: a}]}}
