# What Ansible's kubernetes.core does with the API at K8S_AUTH_HOST, which has one node n1 and a pod web on it.
- hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: /usr/bin/python3
    api:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: api, namespace: default}
      spec:
        replicas: 1
        selector: {matchLabels: {app: api}}
        template:
          metadata: {labels: {app: api}}
          spec:
            runtimeClassName: process
            containers: [{name: main, command: [first]}]
  tasks:
  - kubernetes.core.k8s: {definition: "{{ api }}", apply: true, wait: true, wait_timeout: 30, wait_sleep: 1}
    register: first
  - kubernetes.core.k8s: {definition: "{{ api }}", apply: true}
    register: second
  - assert: {that: [first.changed, not second.changed]}

  - kubernetes.core.k8s_scale: {api_version: apps/v1, kind: Deployment, name: api, namespace: default, replicas: 2, wait_timeout: 30, wait_sleep: 1}
  - kubernetes.core.k8s:
      api_version: apps/v1
      kind: Deployment
      name: api
      namespace: default
      state: patched
      definition: {spec: {template: {spec: {containers: [{name: main, command: [second]}]}}}}
      wait: true
      wait_timeout: 30
      wait_sleep: 1
  - kubernetes.core.k8s_rollback: {api_version: apps/v1, kind: Deployment, name: api, namespace: default}
  - kubernetes.core.k8s_info: {api_version: apps/v1, kind: Deployment, name: api, namespace: default}
    register: found
  - assert:
      that: ["found.resources[0].spec.replicas == 2", "found.resources[0].spec.template.spec.containers[0].command == ['first']"]

  - kubernetes.core.k8s_exec: {namespace: default, pod: web, container: main, command: say it}
    register: said
  - assert: {that: ["said.stdout == 'say it'"]}

  - kubernetes.core.k8s_drain: {name: n1, state: drain, delete_options: {force: true, terminate_grace_period: 1}}
  - kubernetes.core.k8s_info: {api_version: v1, kind: Node, name: n1}
    register: drained
  - assert: {that: ["drained.resources[0].spec.unschedulable"]}
  - kubernetes.core.k8s_drain: {name: n1, state: uncordon}
  - kubernetes.core.k8s: {definition: "{{ api }}", state: absent, wait: true, wait_timeout: 30, wait_sleep: 1}
