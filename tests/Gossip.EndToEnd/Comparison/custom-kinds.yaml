# For WriteComparisonTests. A Widget has the subresources status and scale, and defaults. A Gadget has neither.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.compared.example.com}
spec:
  group: compared.example.com
  scope: Namespaced
  names: {plural: widgets, kind: Widget}
  versions:
  - name: v1
    served: true
    storage: true
    subresources:
      status: {}
      scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.count}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            default: {}
            properties:
              size: {type: integer}
              share: {type: number}
              replicas: {type: integer, default: 1}
              note: {type: string, nullable: true, default: none}
              tags: {type: array, items: {type: string}, x-kubernetes-list-type: set}
              ports:
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [port, protocol]
                items:
                  type: object
                  required: [port]
                  properties: {port: {type: integer}, protocol: {type: string, default: TCP}}
              hosts:
                type: array
                items: {type: object, properties: {name: {type: string}, weight: {type: integer, default: 1}}}
              free: {type: object, x-kubernetes-preserve-unknown-fields: true}
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: gadgets.compared.example.com}
spec:
  group: compared.example.com
  scope: Namespaced
  names: {plural: gadgets, kind: Gadget}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
apiVersion: compared.example.com/v1
kind: Widget
metadata: {name: bare}
---
apiVersion: compared.example.com/v1
kind: Widget
metadata: {name: full, labels: {}, annotations: {}}
spec:
  size: 1.0
  share: 0.50
  tags: [b, a]
  ports: [{port: 80}, {port: 53, protocol: UDP}]
  hosts: [{name: a}]
  free: {empty: {}, none: [], nothing: null, text: "<a> & é"}
---
apiVersion: compared.example.com/v1
kind: Widget
metadata: {name: nulls}
spec: {note: null, tags: [], free: {}}
---
apiVersion: compared.example.com/v1
kind: Widget
metadata:
  name: strong
  annotations: {gossip.dev/consistency: strong}
spec: {size: 1}
---
apiVersion: compared.example.com/v1
kind: Gadget
metadata: {name: empty}
spec: {}
---
apiVersion: compared.example.com/v1
kind: Gadget
metadata: {name: flat}
rules: [{b: 1, a: 2}]
data: {a: b}
status: {phase: new}
