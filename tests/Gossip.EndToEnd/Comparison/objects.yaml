# A valid object of each served kind. ApiComparisonTests varies every field in them. No node has the label that the pods ask for.
apiVersion: v1
kind: ConfigMap
metadata:
  name: one
  labels: {example.com/a: b}
  annotations: {example.com/a: b}
data: {a: b}
binaryData: {c: YQ==}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: owned
  generateName: owned-
  finalizers: [example.com/keep]
  ownerReferences: [{apiVersion: v1, kind: Pod, name: a, uid: 1c6e3a50-0000-4000-8000-000000000000, controller: true}]
immutable: true
data: {a: b}
---
apiVersion: v1
kind: Secret
metadata: {name: one}
type: kubernetes.io/tls
data: {tls.crt: YQ==, tls.key: YQ==}
stringData: {a: b}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: one}
automountServiceAccountToken: false
imagePullSecrets: [{name: a}]
---
apiVersion: v1
kind: Namespace
metadata: {name: one}
---
apiVersion: v1
kind: Node
metadata: {name: one}
spec: {unschedulable: true, taints: [{key: a, value: b, effect: NoSchedule}]}
---
apiVersion: v1
kind: Pod
metadata: {name: containers}
spec:
  automountServiceAccountToken: false
  nodeSelector: {nowhere: a}
  initContainers: [{name: side, image: a:1, restartPolicy: Always}]
  containers:
  - name: main
    image: example.com/a:1
    imagePullPolicy: Never
    command: [a]
    workingDir: /a
    terminationMessagePolicy: File
    ports: [{name: web, containerPort: 80, hostPort: 8080, protocol: TCP}]
    env:
    - {name: A, value: b}
    - {name: B, valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}}
    - {name: C, valueFrom: {secretKeyRef: {name: a, key: b}}}
    - {name: D, valueFrom: {resourceFieldRef: {resource: limits.cpu, divisor: 1m}}}
    envFrom: [{prefix: A, configMapRef: {name: a}}]
    resources: {requests: {cpu: 100m}, limits: {memory: 64Mi}}
    readinessProbe: {httpGet: {path: /, port: web, scheme: HTTP, httpHeaders: [{name: A, value: b}]}, periodSeconds: 5, timeoutSeconds: 2}
    livenessProbe: {tcpSocket: {port: 80}, initialDelaySeconds: 1, successThreshold: 1, failureThreshold: 2}
    startupProbe: {grpc: {port: 80}, terminationGracePeriodSeconds: 5}
    lifecycle: {postStart: {exec: {command: [a]}}, preStop: {sleep: {seconds: 1}}}
    securityContext: {runAsUser: 1, allowPrivilegeEscalation: false, privileged: false, capabilities: {drop: [ALL]}}
---
apiVersion: v1
kind: Pod
metadata: {name: volumes}
spec:
  automountServiceAccountToken: false
  nodeSelector: {nowhere: a}
  containers: [{name: main, image: a:1, volumeMounts: [{name: a, mountPath: /a, subPath: b, mountPropagation: None}]}]
  volumes:
  - {name: a, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
  - {name: b, configMap: {name: a, defaultMode: 256, items: [{key: a, path: b, mode: 256}]}}
  - {name: c, secret: {secretName: a}}
  - {name: d, persistentVolumeClaim: {claimName: a}}
  - {name: e, hostPath: {path: /a, type: Directory}}
  - {name: f, nfs: {server: a, path: /a}}
  - {name: g, downwardAPI: {items: [{path: a, fieldRef: {fieldPath: metadata.labels}}]}}
  - {name: h, projected: {sources: [{serviceAccountToken: {path: a, expirationSeconds: 600}}, {secret: {name: a}}]}}
---
apiVersion: v1
kind: Pod
metadata: {name: drivers}
spec:
  automountServiceAccountToken: false
  nodeSelector: {nowhere: a}
  runtimeClassName: nvidia
  containers: [{name: main, image: a:1}]
  volumes:
  - {name: a, ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}}
  - {name: b, csi: {driver: example.com}}
  - {name: c, iscsi: {targetPortal: 192.0.2.1, iqn: "iqn.2001-04.com.example:a", lun: 0, iscsiInterface: default}}
---
apiVersion: v1
kind: Pod
metadata: {name: placed}
spec:
  automountServiceAccountToken: false
  nodeSelector: {nowhere: a}
  containers: [{name: main, image: a:1}]
  restartPolicy: Never
  activeDeadlineSeconds: 1000
  terminationGracePeriodSeconds: 5
  hostname: a
  subdomain: b
  dnsPolicy: None
  dnsConfig: {nameservers: [192.0.2.1], searches: [example.com], options: [{name: ndots, value: "1"}]}
  hostAliases: [{ip: 192.0.2.1, hostnames: [a]}]
  imagePullSecrets: [{name: a}]
  schedulingGates: [{name: example.com/a}]
  readinessGates: [{conditionType: example.com/a}]
  os: {name: linux}
  securityContext:
    {runAsGroup: 1, fsGroup: 2, fsGroupChangePolicy: Always, supplementalGroups: [3], seccompProfile: {type: RuntimeDefault},
     sysctls: [{name: net.ipv4.tcp_syncookies, value: "1"}]}
  tolerations: [{key: a, operator: Equal, value: b, effect: NoExecute, tolerationSeconds: 5}]
  topologySpreadConstraints: [{maxSkew: 1, minDomains: 2, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}]
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: In, values: [b]}]}]}
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - {weight: 1, podAffinityTerm: {topologyKey: zone, namespaces: [a], labelSelector: {matchLabels: {a: b}}}}
---
apiVersion: v1
kind: PodTemplate
metadata: {name: one}
template: {spec: {containers: [{name: a, image: a:1}]}}
---
apiVersion: v1
kind: ReplicationController
metadata: {name: one}
spec:
  replicas: 1
  minReadySeconds: 1
  selector: {a: rc}
  template: {metadata: {labels: {a: rc}}, spec: {nodeSelector: {nowhere: a}, containers: [{name: a, image: a:1}]}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: one}
spec:
  replicas: 1
  minReadySeconds: 1
  revisionHistoryLimit: 1
  progressDeadlineSeconds: 60
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {a: deployment}, matchExpressions: [{key: b, operator: NotIn, values: [c]}]}
  template:
    metadata: {labels: {a: deployment}, annotations: {a: b}}
    spec: {restartPolicy: Always, serviceAccountName: a, priorityClassName: a, nodeName: nowhere, containers: [{name: a, image: a:1}]}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: one}
spec:
  replicas: 1
  minReadySeconds: 1
  selector: {matchLabels: {a: set}}
  template: {metadata: {labels: {a: set}}, spec: {nodeSelector: {nowhere: a}, containers: [{name: a, image: a:1}]}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: one}
spec:
  minReadySeconds: 1
  revisionHistoryLimit: 1
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 2}}
  selector: {matchLabels: {a: daemon}}
  template: {metadata: {labels: {a: daemon}}, spec: {nodeSelector: {nowhere: a}, containers: [{name: a, image: a:1}]}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: one}
spec:
  replicas: 1
  serviceName: a
  podManagementPolicy: Parallel
  ordinals: {start: 1}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1}}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete}
  selector: {matchLabels: {a: stateful}}
  template: {metadata: {labels: {a: stateful}}, spec: {nodeSelector: {nowhere: a}, containers: [{name: a, image: a:1}]}}
  volumeClaimTemplates: [{metadata: {name: a}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
---
apiVersion: apps/v1
kind: ControllerRevision
metadata: {name: one}
revision: 1
data: {a: b}
---
apiVersion: batch/v1
kind: Job
metadata: {name: one}
spec:
  completionMode: Indexed
  completions: 2
  parallelism: 1
  backoffLimit: 1
  activeDeadlineSeconds: 1000
  ttlSecondsAfterFinished: 1000
  podFailurePolicy: {rules: [{action: FailJob, onExitCodes: {containerName: a, operator: In, values: [1]}}]}
  template: {spec: {restartPolicy: Never, nodeSelector: {nowhere: a}, containers: [{name: a, image: a:1}]}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: one}
spec:
  schedule: 0 0 1 1 *
  timeZone: Etc/UTC
  suspend: true
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 60
  failedJobsHistoryLimit: 2
  jobTemplate: {spec: {backoffLimit: 1, template: {spec: {restartPolicy: Never, containers: [{name: a, image: a:1}]}}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: two}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}
  minReplicas: 1
  maxReplicas: 2
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 50}}}]
  behavior: {scaleDown: {stabilizationWindowSeconds: 60, selectPolicy: Max, policies: [{type: Pods, value: 1, periodSeconds: 60}]}}
---
apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata: {name: one}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: b}, maxReplicas: 2, targetCPUUtilizationPercentage: 50}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: one}
spec: {minAvailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow, selector: {matchLabels: {a: b}}}
---
apiVersion: v1
kind: Service
metadata: {name: one}
spec:
  type: LoadBalancer
  selector: {a: b}
  ports: [{name: web, port: 80, targetPort: web, protocol: TCP, appProtocol: http}, {name: dns, port: 53, targetPort: 53}]
  externalIPs: [192.0.2.1]
  externalTrafficPolicy: Cluster
  internalTrafficPolicy: Local
  loadBalancerSourceRanges: [192.0.2.0/24]
  ipFamilyPolicy: SingleStack
  sessionAffinity: ClientIP
  sessionAffinityConfig: {clientIP: {timeoutSeconds: 60}}
---
apiVersion: v1
kind: Service
metadata: {name: alias}
spec: {type: ExternalName, externalName: example.com}
---
apiVersion: v1
kind: Endpoints
metadata: {name: two}
subsets: [{addresses: [{ip: 192.0.2.1, hostname: a, nodeName: a}], ports: [{name: a, port: 80, protocol: TCP}]}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: two}
addressType: IPv4
endpoints: [{addresses: [192.0.2.1], hostname: a, nodeName: a, conditions: {ready: true}}]
ports: [{name: a, port: 80, protocol: TCP}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: one}
spec:
  ingressClassName: a
  tls: [{hosts: [example.com], secretName: a}]
  rules: [{host: example.com, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: a, port: {number: 80}}}}]}}]
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: one}
spec: {controller: example.com/a}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: one}
spec:
  podSelector: {matchLabels: {a: b}}
  policyTypes: [Ingress]
  ingress: [{from: [{ipBlock: {cidr: 192.0.2.0/24, except: [192.0.2.0/28]}}], ports: [{port: 80, endPort: 90, protocol: TCP}]}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: one}
spec: {accessModes: [ReadWriteOnce], storageClassName: a, volumeMode: Filesystem, resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: one}
spec:
  {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, storageClassName: b, persistentVolumeReclaimPolicy: Retain, hostPath: {path: /a}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: one}
provisioner: example.com/a
parameters: {a: b}
reclaimPolicy: Retain
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: one}
spec: {attachRequired: false, fsGroupPolicy: File, volumeLifecycleModes: [Ephemeral]}
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: {name: one}
spec: {drivers: [{name: a, nodeID: a}]}
---
apiVersion: storage.k8s.io/v1
kind: CSIStorageCapacity
metadata: {name: one}
storageClassName: a
capacity: 1Gi
---
apiVersion: storage.k8s.io/v1
kind: VolumeAttachment
metadata: {name: one}
spec: {attacher: a, nodeName: a, source: {persistentVolumeName: a}}
---
apiVersion: v1
kind: Event
metadata: {name: one}
involvedObject: {kind: Pod, namespace: compared, name: a}
reason: A
message: b
type: Normal
count: 1
---
apiVersion: events.k8s.io/v1
kind: Event
metadata: {name: two}
regarding: {kind: Pod, namespace: compared, name: a}
eventTime: "2026-01-01T00:00:00.000001Z"
action: A
reason: B
note: c
type: Normal
reportingController: example.com/a
reportingInstance: a
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: one}
spec: {holderIdentity: a, leaseDurationSeconds: 10, leaseTransitions: 1, renewTime: "2026-01-01T00:00:00.000001Z"}
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: one}
handler: a
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: one}
value: 1
preemptionPolicy: Never
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: one}
rules: [{apiGroups: [apps], resources: [deployments], resourceNames: [a], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: one}
rules: [{nonResourceURLs: [/a], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: one}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: a}
subjects: [{kind: User, apiGroup: rbac.authorization.k8s.io, name: a}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: one}
roleRef: {kind: ClusterRole, name: a}
subjects: [{kind: ServiceAccount, namespace: a, name: a}]
---
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata: {name: one}
spec: {signerName: example.com/a, usages: [client auth], expirationSeconds: 600, request: $REQUEST}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: things.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: things, singular: thing, kind: Thing, shortNames: [th]}
  versions:
  - name: v1
    served: true
    storage: true
    additionalPrinterColumns: [{name: A, type: string, jsonPath: .spec.a}]
    schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object}}}}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.other.example.com}
spec: {group: other.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1, service: {namespace: a, name: a, port: 443}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: one}
webhooks:
- name: a.example.com
  admissionReviewVersions: [v1]
  sideEffects: None
  failurePolicy: Ignore
  matchPolicy: Exact
  timeoutSeconds: 1
  clientConfig: {service: {namespace: a, name: a, path: /a, port: 443}}
  rules: [{operations: [CREATE], apiGroups: [unserved.example.com], apiVersions: [v1], resources: [a], scope: Cluster}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: one}
webhooks:
- {name: a.example.com, admissionReviewVersions: [v1], sideEffects: None, reinvocationPolicy: Never, clientConfig: {url: "https://a.invalid"}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: one}
spec:
  matchConstraints: {resourceRules: [{operations: [CREATE], apiGroups: [unserved.example.com], apiVersions: [v1], resources: [a]}]}
  validations: [{expression: "true"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: one}
spec: {policyName: a, validationActions: [Warn]}
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata: {name: one}
spec: {matchingPrecedence: 500, priorityLevelConfiguration: {name: a}}
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata: {name: one}
spec: {type: Limited, limited: {nominalConcurrencyShares: 1, lendablePercent: 1, limitResponse: {type: Reject}}}
---
apiVersion: v1
kind: LimitRange
metadata: {name: one}
spec: {limits: [{type: Container, min: {cpu: 1m}, max: {cpu: "2"}, default: {cpu: "1"}, defaultRequest: {cpu: 10m}}]}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: one}
spec: {hard: {pods: "10"}, scopes: [BestEffort]}
