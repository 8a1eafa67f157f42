apiVersion: gossip.dev/v1
kind: Component
metadata:
  name: mongodb
spec:
  description: A MongoDB server on a volume
  inputs:
    image: { default: "mongo:8.0", description: "The official image, or one that takes the same variables" }
    size: { default: 1Gi, description: The size of the volume }
    storageClass: { description: "Of the volume, such as replicated" }
    database: { default: app, description: The database in the output url }
    username: { default: app, description: Is created at the first start only }
  secrets: [password]
  resources:
    data:
      type: volume
      params:
        size: ${inputs.size}
        storageClass: ${inputs.storageClass}
  outputs:
    host: ${instance.name}
    port: 27017
    database: ${inputs.database}
    name: ${inputs.database}
    username: ${inputs.username}
    password: ${secrets.password}
    connection: mongodb://${inputs.username}:${secrets.password}@${instance.name}:27017/
    url: mongodb://${inputs.username}:${secrets.password}@${instance.name}:27017/${inputs.database}?authSource=admin
  objects:
    - apiVersion: v1
      kind: Service
      metadata:
        name: ${instance.name}
      spec:
        selector:
          gossip.dev/instance: ${instance.name}
        ports: [{ name: mongodb, port: 27017 }]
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
            enableServiceLinks: false
            containers:
              - name: mongodb
                image: ${inputs.image}
                args: [mongod, --auth, --bind_ip_all]
                env:
                  - { name: MONGO_INITDB_ROOT_USERNAME, value: "${inputs.username}" }
                  - { name: MONGO_INITDB_ROOT_PASSWORD, value: "${secrets.password}" }
                # The temporary server that creates the user listens only on loopback, so it does not pass.
                startupProbe:
                  tcpSocket: { port: 27017 }
                  periodSeconds: 1
                  failureThreshold: 3600
                readinessProbe:
                  tcpSocket: { port: 27017 }
                volumeMounts: [{ name: data, mountPath: /data/db }]
            volumes:
              - name: data
                persistentVolumeClaim:
                  claimName: ${resources.data.claim}
