apiVersion: gossip.dev/v1
kind: Component
metadata:
  name: amqp
spec:
  description: A RabbitMQ broker with one virtual host, on a volume
  inputs:
    image: { default: "rabbitmq:4.2", description: "The official image, or one that takes the same variables" }
    size: { default: 1Gi, description: The size of the volume }
    storageClass: { description: "Of the volume, such as replicated" }
    vhost: { default: app, description: Is created at the first start only }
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
    port: 5672
    vhost: ${inputs.vhost}
    username: ${inputs.username}
    password: ${secrets.password}
    url: amqp://${inputs.username}:${secrets.password}@${instance.name}:5672/${inputs.vhost}
  objects:
    - apiVersion: v1
      kind: Service
      metadata:
        name: ${instance.name}
      spec:
        selector:
          gossip.dev/instance: ${instance.name}
        ports: [{ name: amqp, port: 5672 }]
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
              - name: amqp
                image: ${inputs.image}
                env:
                  - { name: RABBITMQ_DEFAULT_VHOST, value: "${inputs.vhost}" }
                  - { name: RABBITMQ_DEFAULT_USER, value: "${inputs.username}" }
                  - { name: RABBITMQ_DEFAULT_PASS, value: "${secrets.password}" }
                  # The data directory is named after the broker, so that name must not follow the pod's.
                  - { name: RABBITMQ_NODENAME, value: rabbit@localhost }
                # The port opens as the last step of the start.
                startupProbe:
                  tcpSocket: { port: 5672 }
                  periodSeconds: 1
                  failureThreshold: 3600
                readinessProbe:
                  tcpSocket: { port: 5672 }
                volumeMounts: [{ name: data, mountPath: /var/lib/rabbitmq }]
            volumes:
              - name: data
                persistentVolumeClaim:
                  claimName: ${resources.data.claim}
