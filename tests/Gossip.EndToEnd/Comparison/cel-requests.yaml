# Each request goes to both servers. "code" is what Kubernetes responds. With "until", a dry run is first repeated until it contains that text.
steps:
- {send: POST api/v1/namespaces, code: 201, body: {metadata: {name: shop, labels: {tier: gold}}}}

# Rules of a definition, which are added after an object that breaks them.
- send: POST apis/apiextensions.k8s.io/v1/customresourcedefinitions
  code: 201
  body:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: things.example.com}
    spec:
      group: example.com
      scope: Cluster
      names: {kind: Thing, plural: things}
      versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
- send: POST apis/example.com/v1/things
  code: 201
  until: "201"
  body: {apiVersion: example.com/v1, kind: Thing, metadata: {name: old}, spec: {size: -1, level: 9, steps: [{cost: -1}], ports: [{name: a, port: 0}]}}
- send: PATCH apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.example.com
  code: 200
  body:
    spec:
      versions:
      - name: v1
        served: true
        storage: true
        subresources: {status: {}, scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas}}
        schema:
          openAPIV3Schema:
            type: object
            x-kubernetes-validations:
            - {rule: "!self.metadata.name.startsWith('x')", message: no x}
            - {rule: "!has(self.status) || !has(self.status.replicas) || self.status.replicas <= self.spec.replicas", fieldPath: .status.replicas}
            properties:
              spec:
                type: object
                x-kubernetes-validations:
                - {rule: self.replicas <= 5, messageExpression: "'%d is too many'.format([self.replicas])", fieldPath: .replicas}
                - {rule: "!has(self.mode) || self.mode != 'a'", reason: FieldValueForbidden, message: not a}
                - {rule: "!has(self.mode) || self.mode != 'b'", reason: FieldValueRequired, fieldPath: ".labels['x.y']"}
                - {rule: "!has(self.mode) || self.mode != 'c'", reason: FieldValueDuplicate}
                - {rule: "!has(self.mode) || self.mode != 'd'", messageExpression: self.database, message: the fallback}
                - {rule: "!has(self.mode) || self.mode != 'e' || self.database == ''", message: needs a database}
                properties:
                  replicas: {type: integer, default: 1}
                  mode: {type: string}
                  size: {type: integer, x-kubernetes-validations: [{rule: self >= 0}]}
                  database: {type: string, x-kubernetes-validations: [{rule: self == oldSelf, message: is immutable}]}
                  level:
                    type: integer
                    x-kubernetes-validations: [{rule: "self < 5 || oldSelf.hasValue() && oldSelf.value() >= 5", optionalOldSelf: true}]
                  labels: {type: object, additionalProperties: {type: string, x-kubernetes-validations: [{rule: "self != ''"}]}}
                  steps:
                    type: array
                    items: {type: object, properties: {cost: {type: integer, x-kubernetes-validations: [{rule: self > 0}]}}}
                  ports:
                    type: array
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys: [name]
                    items:
                      type: object
                      required: [name]
                      properties:
                        name: {type: string}
                        port: {type: integer, x-kubernetes-validations: [{rule: self > 0}, {rule: self >= oldSelf}]}
              status:
                type: object
                properties:
                  replicas: {type: integer}
                  phase: {type: string, x-kubernetes-validations: [{rule: "oldSelf != 'Done' || self == 'Done'"}]}
- {send: POST apis/example.com/v1/things, code: 422, until: no x, body: {apiVersion: example.com/v1, kind: Thing, metadata: {name: x}}}
- {send: POST apis/example.com/v1/things, code: 422, body: {apiVersion: example.com/v1, kind: Thing, metadata: {name: a}, spec: {level: 9}}}
- send: POST apis/example.com/v1/things
  code: 201
  body: {apiVersion: example.com/v1, kind: Thing, metadata: {name: a}, spec: {ports: [{name: a, port: 5}, {name: b, port: 9}]}}
- {send: PATCH apis/example.com/v1/things/a, code: 422, body: {spec: {replicas: 6}}}
- {send: PATCH apis/example.com/v1/things/a, code: 422, body: {spec: {mode: a}}}
- {send: PATCH apis/example.com/v1/things/a, code: 422, body: {spec: {mode: b}}}
- {send: PATCH apis/example.com/v1/things/a, code: 422, body: {spec: {mode: c}}}
- {send: PATCH apis/example.com/v1/things/a, code: 422, body: {spec: {mode: d}}}
- {send: PATCH apis/example.com/v1/things/a, code: 422, body: {spec: {mode: e}}}
- {send: PATCH apis/example.com/v1/things/a, code: 422, body: {spec: {size: -1, labels: {a.b: ""}, steps: [{cost: 1}, {cost: 0}]}}}
- {send: PATCH apis/example.com/v1/things/a, code: 200, body: {spec: {database: one}}}
- {send: PATCH apis/example.com/v1/things/a, code: 422, body: {spec: {database: two}}}
- {send: PATCH apis/example.com/v1/things/a, code: 200, body: {spec: {database: null}}}
- {send: PATCH apis/example.com/v1/things/a, code: 200, body: {spec: {ports: [{name: c, port: 1}, {name: b, port: 9}, {name: a, port: 6}]}}}
- {send: PATCH apis/example.com/v1/things/a, code: 422, body: {spec: {ports: [{name: b, port: 8}]}}}
- {send: PATCH apis/example.com/v1/things/a/scale, code: 422, body: {spec: {replicas: 7}}}
- {send: PATCH apis/example.com/v1/things/a/scale, code: 200, body: {spec: {replicas: 2}}}
- {send: PATCH apis/example.com/v1/things/a/status, code: 422, body: {status: {replicas: 3}}}
- {send: PATCH apis/example.com/v1/things/a/status, code: 200, body: {spec: {replicas: 9}, status: {replicas: 2, phase: Done}}}
- {send: PATCH apis/example.com/v1/things/a/status, code: 422, body: {status: {phase: New}}}
- {send: PATCH apis/example.com/v1/things/a, code: 200, body: {status: {phase: New}}}
- {send: PATCH apis/example.com/v1/things/a, code: 422, body: {spec: {replicas: 1}}}
- {send: PATCH apis/example.com/v1/things/old, code: 200, body: {spec: {level: 8, ports: [{name: b, port: 1}, {name: a, port: 0}]}}}
- {send: PATCH apis/example.com/v1/things/old, code: 422, body: {spec: {size: -2}}}
- {send: PATCH apis/example.com/v1/things/old, code: 422, body: {spec: {steps: [{cost: -1}, {cost: 1}]}}}

# Definitions with invalid rules.
- send: PATCH apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.example.com
  code: 422
  body:
    spec:
      versions:
      - name: v1
        served: true
        storage: true
        schema:
          openAPIV3Schema:
            type: object
            properties:
              a: {type: array, items: {type: integer, x-kubernetes-validations: [{rule: self == oldSelf}]}}
              b: {type: integer, x-kubernetes-validations: [{rule: self > 0, optionalOldSelf: true}]}
              c: {type: integer, x-kubernetes-validations: [{rule: self > 0, messageExpression: self}]}
              d: {type: object, additionalProperties: {type: integer, x-kubernetes-validations: [{rule: self > 0, messageExpression: nope}]}}
- send: PATCH apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.example.com
  code: 422
  body:
    spec:
      versions:
      - name: v1
        served: true
        storage: true
        schema:
          openAPIV3Schema:
            type: object
            properties: {a: {type: string}}
            x-kubernetes-validations: [{rule: " "}, {rule: "true", reason: Nope}, {rule: "true", fieldPath: .b}, {rule: "true", message: "a\nb"}]

# A policy with a variable, a match condition, parameters and several bindings.
- {send: POST api/v1/namespaces/shop/configmaps, code: 201, body: {metadata: {name: limits, labels: {limits: keys}}, data: {max: "2"}}}
- send: POST apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
  code: 201
  body:
    metadata: {name: keys}
    spec:
      paramKind: {apiVersion: v1, kind: ConfigMap}
      matchConstraints:
        resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: ["*"], resources: [secrets]}]
        excludeResourceRules: [{apiGroups: [""], apiVersions: [v1], operations: ["*"], resources: [secrets], resourceNames: [free]}]
      matchConditions: [{name: not-skipped, expression: "request.name != 'skipped'"}]
      variables:
      - {name: it, expression: "object == null ? oldObject : object"}
      - {name: keys, expression: "variables.it.?data.orValue({}).size()"}
      - {name: broken, expression: object.nope}
      validations:
      - {expression: variables.keys <= int(params.data.max), messageExpression: "'%d keys in %s'.format([variables.keys, request.namespace])"}
      - {expression: "request.operation != 'DELETE' || request.name != 'kept'", reason: Forbidden, message: it is kept}
      - {expression: "oldObject == null || object == null || object.type == 'Opaque' && !has(object.metadata.annotations)"}
      - {expression: "request.name != 'gold' || namespaceObject.metadata.labels.tier != 'gold'", reason: RequestEntityTooLarge}
      - {expression: "request.name != 'error' || object.nope"}
      - {expression: "request.name != 'variable' || variables.broken == 1"}
      - {expression: "request.name != 'admin' || !authorizer.requestResource.check('escalate').allowed()", reason: Forbidden}
      - expression: request.name != 'account' || authorizer.serviceAccount('shop', 'a').group('').resource('pods').check('get').allowed()
- send: POST apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings
  code: 201
  body:
    metadata: {name: warn}
    spec:
      policyName: keys
      validationActions: [Warn, Audit]
      paramRef: {namespace: shop, selector: {matchLabels: {limits: keys}}, parameterNotFoundAction: Allow}
      matchResources: {objectSelector: {matchLabels: {warn: "yes"}}}
- send: POST apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings
  code: 201
  body:
    metadata: {name: deny}
    spec:
      policyName: keys
      validationActions: [Deny]
      paramRef: {name: limits, parameterNotFoundAction: Deny}
      matchResources:
        namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: [shop, default]}]}
- {send: POST api/v1/namespaces/shop/secrets, code: 422, until: 3 keys, body: {metadata: {name: a}, stringData: &three {a: a, b: b, c: c}}}
- {send: POST api/v1/namespaces/shop/secrets, code: 201, body: {metadata: {name: free}, stringData: *three}}
- {send: POST api/v1/namespaces/shop/secrets, code: 201, body: {metadata: {name: skipped}, stringData: *three}}
- {send: POST api/v1/namespaces/shop/secrets, code: 201, body: {metadata: {name: kept}}}
- {send: PATCH api/v1/namespaces/shop/secrets/kept, code: 422, body: {metadata: {annotations: {a: b}}}}
- {send: DELETE api/v1/namespaces/shop/secrets/kept, code: 403}
- {send: POST api/v1/namespaces/shop/secrets, code: 413, body: {metadata: {name: gold}}}
- {send: POST api/v1/namespaces/shop/secrets, code: 422, body: {metadata: {name: error}}}
- {send: POST api/v1/namespaces/shop/secrets, code: 422, body: {metadata: {name: variable}}}
- {send: POST api/v1/namespaces/shop/secrets, code: 422, body: {metadata: {name: account}}}
- {send: POST api/v1/namespaces/default/secrets, code: 422, body: {metadata: {name: a}}}
- {send: POST api/v1/namespaces/kube-system/secrets, code: 201, body: {metadata: {name: a}, stringData: *three}}
- {send: POST api/v1/namespaces/kube-system/secrets, code: 201, body: {metadata: {name: b, labels: {warn: "yes"}}, stringData: *three}}
- {send: POST api/v1/namespaces/shop/secrets, code: 403, body: {metadata: {name: admin}}}
- {send: PATCH apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/keys, code: 200, body: {spec: {failurePolicy: Ignore}}}
- {send: POST api/v1/namespaces/shop/secrets, code: 201, until: "201", body: {metadata: {name: error}}}
- {send: POST api/v1/namespaces/default/secrets, code: 201, body: {metadata: {name: a}}}

# Invalid policies and bindings.
- send: PATCH apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/keys
  code: 422
  body:
    spec:
      paramKind: null
      failurePolicy: Maybe
      matchConditions: [{name: a, expression: "1"}, {name: a, expression: "true"}]
      variables: [{name: a, expression: variables.b}, {name: b, expression: "1"}]
      validations:
      - {expression: params.a == 1}
      - {expression: "variables.b == 'a'"}
      - {expression: "true", messageExpression: "1"}
      - {expression: "true", reason: Nope}
      - {expression: "object.nope()"}
- {send: PATCH apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/keys, code: 422, body: {spec: {validations: null}}}
- send: PATCH apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/deny
  code: 422
  body: {spec: {validationActions: [Deny, Warn], paramRef: {selector: {}, parameterNotFoundAction: null}}}

# A webhook that cannot be reached shows whether it is called.
- send: POST apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations
  code: 201
  body:
    metadata: {name: hook}
    webhooks:
    - name: hook.example.com
      admissionReviewVersions: [v1]
      sideEffects: None
      clientConfig: {url: "https://127.0.0.1:1"}
      rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]
      matchConditions:
      - {name: one, expression: "object.data.call == 'yes'"}
      - {name: two, expression: "request.name != 'never'"}
- {send: POST api/v1/namespaces/shop/configmaps, code: 500, until: "500", body: {metadata: {name: a}, data: {call: "yes"}}}
- {send: POST api/v1/namespaces/shop/configmaps, code: 201, body: {metadata: {name: a}, data: {call: "no"}}}
- {send: POST api/v1/namespaces/shop/configmaps, code: 403, body: {metadata: {name: b}}}
- {send: POST api/v1/namespaces/shop/configmaps, code: 201, body: {metadata: {name: never}}}
- send: PATCH apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/hook
  code: 422
  body:
    webhooks:
    - name: hook.example.com
      admissionReviewVersions: [v1]
      sideEffects: None
      clientConfig: {url: "https://127.0.0.1:1"}
      matchConditions: [{name: one, expression: "nope == 1"}]
