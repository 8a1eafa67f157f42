apiVersion: gossip.dev/v1
kind: Component
metadata:
  name: rest-api
spec:
  description: A REST API over a database of its own
  inputs:
    schema: { required: true, description: The schema to serve }
    replicas: { type: integer, default: 1 }
  secrets: [jwt]
  resources:
    db: { type: postgres }
  outputs:
    url: http://${instance.name}
    jwtSecret: ${secrets.jwt}
    databaseUrl: ${resources.db.url}
  objects:
    - apiVersion: v1
      kind: Service
      metadata: { name: "${instance.name}" }
      spec:
        selector: { app: "${instance.name}" }
        ports: [{ port: 80, targetPort: 3000 }]
    - apiVersion: apps/v1
      kind: Deployment
      metadata: { name: "${instance.name}" }
      spec:
        replicas: ${inputs.replicas}
        selector: { matchLabels: { app: "${instance.name}" } }
        template:
          metadata: { labels: { app: "${instance.name}" } }
          spec:
            containers:
              - name: api
                image: postgrest/postgrest:v12.2.3
                env:
                  - { name: PGRST_DB_URI, value: "${resources.db.url}" }
                  - { name: PGRST_DB_SCHEMAS, value: "${inputs.schema}" }
                  - { name: PGRST_JWT_SECRET, value: "${secrets.jwt}" }
                readinessProbe: { tcpSocket: { port: 3000 } }
