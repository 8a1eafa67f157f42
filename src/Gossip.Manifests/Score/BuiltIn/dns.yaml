apiVersion: gossip.dev/v1
kind: Component
metadata:
  name: dns
spec:
  description: A host name for routes. It creates no DNS record
  inputs:
    host:
      default: ${instance.id}.${instance.namespace}.localhost
      description: A name that points to the nodes
  outputs:
    host: ${inputs.host}
    url: http://${inputs.host}
