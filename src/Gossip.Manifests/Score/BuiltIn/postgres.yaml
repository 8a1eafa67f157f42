apiVersion: gossip.dev/v1
kind: Component
metadata:
  name: postgres
spec:
  description: A PostgreSQL server with one database, on a volume
  inputs:
    image: { default: "postgres:17", description: "The official image, or one that takes the same variables" }
    size: { default: 1Gi, description: The size of the volume }
    storageClass: { description: "Of the volume, such as replicated" }
    database: { default: app, description: Is created at the first start only }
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
    port: 5432
    database: ${inputs.database}
    name: ${inputs.database}
    username: ${inputs.username}
    password: ${secrets.password}
    url: postgresql://${inputs.username}:${secrets.password}@${instance.name}:5432/${inputs.database}
  objects:
    - apiVersion: v1
      kind: Service
      metadata:
        name: ${instance.name}
      spec:
        selector:
          gossip.dev/instance: ${instance.name}
        ports: [{ name: postgres, port: 5432 }]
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
              - name: postgres
                image: ${inputs.image}
                env:
                  - { name: POSTGRES_DB, value: "${inputs.database}" }
                  - { name: POSTGRES_USER, value: "${inputs.username}" }
                  - { name: POSTGRES_PASSWORD, value: "${secrets.password}" }
                  # initdb needs an empty directory, and a volume's root may have lost+found.
                  - { name: PGDATA, value: /var/lib/postgresql/data/pgdata }
                # Over TCP, because the temporary server that creates the database listens only on a Unix socket.
                startupProbe:
                  exec:
                    command: [pg_isready, --host=127.0.0.1, "--username=${inputs.username}", --dbname=postgres]
                  periodSeconds: 1
                  timeoutSeconds: 5
                  failureThreshold: 3600
                readinessProbe:
                  tcpSocket: { port: 5432 }
                volumeMounts: [{ name: data, mountPath: /var/lib/postgresql/data }]
            volumes:
              - name: data
                persistentVolumeClaim:
                  claimName: ${resources.data.claim}
