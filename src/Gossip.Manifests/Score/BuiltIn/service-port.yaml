apiVersion: gossip.dev/v1
kind: Component
metadata:
  name: service-port
spec:
  description: One port of another workload
  inputs:
    workload: { required: true, description: The name of the workload }
    port: { type: port, required: true, description: One of its service ports }
    wait: { type: boolean, default: true, description: Start only when it is ready }
  outputs:
    hostname: ${inputs.workload}
    port: ${inputs.port}
  waitFor:
    - service: ${inputs.workload}
      when: ${inputs.wait}
