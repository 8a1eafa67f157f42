apiVersion: score.dev/v1b1
metadata:
  name: notes
containers:
  web:
    image: postgres:17 # for its psql and perl, so that there is nothing to build
    command: [perl, /app/notes.pl]
    files:
      /app/notes.pl: { source: notes.pl, noExpand: true }
      /app/redis.conf:
        content: ${resources.cache.host}:${resources.cache.port} ${resources.cache.password}
    variables:
      DATABASE_URL: ${resources.db.url}
    readinessProbe:
      httpGet: { path: /, port: 8080 }
service:
  ports:
    http: { port: 80, targetPort: 8080 }
resources:
  db: { type: postgres }
  cache: { type: redis }
  route:
    type: route
    params: { host: notes.localhost, path: /, port: http }
