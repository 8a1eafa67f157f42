apiVersion: gossip.dev/v1
kind: Component
metadata:
  name: route
spec:
  description: An HTTP route to the workload, through the nodes that run with --ingress
  inputs:
    host: { required: true, description: The host name that clients use }
    port: { type: port, required: true, description: One of the workload's service ports }
    path: { type: path, default: /, description: The prefix of the paths }
  outputs:
    host: ${inputs.host}
    url: http://${inputs.host}${inputs.path}
  objects:
    - apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata:
        name: ${instance.name}
      spec:
        rules:
          - host: ${inputs.host}
            http:
              paths:
                - path: ${inputs.path}
                  pathType: Prefix
                  backend:
                    service:
                      name: ${workload.name}
                      port:
                        number: ${inputs.port}
