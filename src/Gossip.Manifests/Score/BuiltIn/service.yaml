apiVersion: gossip.dev/v1
kind: Component
metadata:
  name: service
spec:
  description: Another workload, or any Service of the namespace
  inputs:
    workload: { default: "${instance.resource}", description: "By default, the name of the resource" }
    port: { type: port, description: "One of its service ports. By default, the only one" }
    wait: { type: boolean, default: true, description: Start only when it is ready }
  outputs:
    name: ${inputs.workload}
    host: ${inputs.workload}
    hostname: ${inputs.workload}
    port: ${inputs.port}
  waitFor:
    - service: ${inputs.workload}
      when: ${inputs.wait}
