apiVersion: gossip.dev/v1
kind: Component
metadata:
  name: mysql
spec:
  description: A MySQL server with one database, on a volume
  inputs:
    image: { default: "mysql:8.4", description: "The official image, or one that takes the same variables" }
    size: { default: 1Gi, description: The size of the volume }
    storageClass: { description: "Of the volume, such as replicated" }
    database: { default: app, description: Is created at the first start only }
    username: { default: app, description: Is created at the first start only }
  secrets: [password, rootPassword]
  resources:
    data:
      type: volume
      params:
        size: ${inputs.size}
        storageClass: ${inputs.storageClass}
  outputs:
    host: ${instance.name}
    port: 3306
    database: ${inputs.database}
    name: ${inputs.database}
    username: ${inputs.username}
    password: ${secrets.password}
    url: mysql://${inputs.username}:${secrets.password}@${instance.name}:3306/${inputs.database}
  objects:
    - apiVersion: v1
      kind: Service
      metadata:
        name: ${instance.name}
      spec:
        selector:
          gossip.dev/instance: ${instance.name}
        ports: [{ name: mysql, port: 3306 }]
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
              - name: mysql
                image: ${inputs.image}
                # The first start needs an empty directory, and a volume's root may have lost+found.
                args: [mysqld, --datadir=/var/lib/mysql/data]
                env:
                  - { name: MYSQL_DATABASE, value: "${inputs.database}" }
                  - { name: MYSQL_USER, value: "${inputs.username}" }
                  - { name: MYSQL_PASSWORD, value: "${secrets.password}" }
                  - { name: MYSQL_ROOT_PASSWORD, value: "${secrets.rootPassword}" }
                  - { name: MYSQL_ROOT_HOST, value: localhost }
                # Over TCP, because the temporary server that creates the database listens only on a Unix socket.
                startupProbe:
                  exec:
                    command: [mysqladmin, ping, --host=127.0.0.1, --silent]
                  periodSeconds: 1
                  timeoutSeconds: 5
                  failureThreshold: 3600
                # MySQL blocks an address that keeps connecting without a handshake, as a TCP probe does.
                readinessProbe:
                  exec:
                    command: [mysqladmin, ping, --host=127.0.0.1, --silent]
                  timeoutSeconds: 5
                volumeMounts: [{ name: data, mountPath: /var/lib/mysql }]
            volumes:
              - name: data
                persistentVolumeClaim:
                  claimName: ${resources.data.claim}
