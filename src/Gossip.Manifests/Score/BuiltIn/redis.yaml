apiVersion: gossip.dev/v1
kind: Component
metadata:
  name: redis
spec:
  description: A Redis server with an append-only file on a volume
  inputs:
    image: { default: "redis:7.2", description: "The official image, or one that takes the same arguments" }
    size: { default: 1Gi, description: The size of the volume }
    storageClass: { description: "Of the volume, such as replicated" }
  secrets: [password]
  resources:
    data:
      type: volume
      params:
        size: ${inputs.size}
        storageClass: ${inputs.storageClass}
  outputs:
    host: ${instance.name}
    port: 6379
    username: default
    password: ${secrets.password}
    url: redis://default:${secrets.password}@${instance.name}:6379
  objects:
    - apiVersion: v1
      kind: Service
      metadata:
        name: ${instance.name}
      spec:
        selector:
          gossip.dev/instance: ${instance.name}
        ports: [{ name: redis, port: 6379 }]
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        name: ${instance.name}
      spec:
        serviceName: ${instance.name}
        selector:
          matchLabels:
            gossip.dev/instance: ${instance.name}
        template:
          metadata:
            labels:
              gossip.dev/instance: ${instance.name}
          spec:
            automountServiceAccountToken: false
            containers:
              - name: redis
                image: ${inputs.image}
                args: [redis-server, --dir, /data, --appendonly, "yes", --requirepass, $(REDISCLI_AUTH)]
                env: [{ name: REDISCLI_AUTH, value: "${secrets.password}" }]
                # The port is open while the data is still being loaded.
                startupProbe:
                  exec:
                    command: [sh, -c, redis-cli ping | grep -q PONG]
                  periodSeconds: 1
                  timeoutSeconds: 5
                  failureThreshold: 3600
                readinessProbe:
                  tcpSocket: { port: 6379 }
                volumeMounts: [{ name: data, mountPath: /data }]
            volumes:
              - name: data
                persistentVolumeClaim:
                  claimName: ${resources.data.claim}
