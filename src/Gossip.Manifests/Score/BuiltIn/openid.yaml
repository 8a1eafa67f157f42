apiVersion: gossip.dev/v1
kind: Component
metadata:
  name: openid
spec:
  description: A Keycloak server with one OpenID Connect client, on PostgreSQL. It is published with HTTPS
  inputs:
    host: { required: true, description: "The name at which users sign in, which points to the Ingress" }
    redirectUri: { required: true, description: The workload's URL that users return to }
    registration: { type: boolean, default: false, description: Whether visitors may create their own accounts }
    image: { default: "quay.io/keycloak/keycloak:26.4", description: "The official image, or one that takes the same variables" }
    size: { default: 1Gi, description: The size of the database's volume }
    storageClass: { description: "Of the volume, such as replicated" }
  secrets: [clientSecret, adminPassword]
  resources:
    db:
      type: postgres
      params:
        size: ${inputs.size}
        storageClass: ${inputs.storageClass}
  outputs:
    issuer: https://${inputs.host}/realms/app
    discoveryUrl: http://${instance.name}:8080/realms/app/.well-known/openid-configuration
    clientId: app
    clientSecret: ${secrets.clientSecret}
  objects:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: ${instance.name}
      data:
        # Keycloak fills in the variables, and imports the realm at the first start only.
        app-realm.json: |
          {
            "realm": "app",
            "enabled": true,
            "bruteForceProtected": true,
            "registrationAllowed": ${inputs.registration},
            "clients": [
              {
                "clientId": "app",
                "secret": "$${CLIENT_SECRET}",
                "publicClient": false,
                "standardFlowEnabled": true,
                "directAccessGrantsEnabled": false,
                "redirectUris": ["$${REDIRECT_URI}"]
              }
            ]
          }
    - apiVersion: v1
      kind: Service
      metadata:
        name: ${instance.name}
      spec:
        selector:
          gossip.dev/instance: ${instance.name}
        ports: [{ name: http, port: 8080 }]
    - apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: ${instance.name}
      spec:
        # Two servers with local caches must not share a database.
        strategy: { type: Recreate }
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
              - name: openid
                image: ${inputs.image}
                args: [start, --import-realm]
                env:
                  - { name: KC_HOSTNAME, value: "https://${inputs.host}" }
                  # A workload that reads discoveryUrl then exchanges its codes inside the cluster.
                  - { name: KC_HOSTNAME_BACKCHANNEL_DYNAMIC, value: "true" }
                  - { name: KC_HTTP_ENABLED, value: "true" }
                  - { name: KC_PROXY_HEADERS, value: xforwarded }
                  - { name: KC_CACHE, value: local }
                  - { name: KC_DB, value: postgres }
                  - { name: KC_DB_URL_HOST, value: "${resources.db.host}" }
                  - { name: KC_DB_URL_DATABASE, value: "${resources.db.database}" }
                  - { name: KC_DB_USERNAME, value: "${resources.db.username}" }
                  - { name: KC_DB_PASSWORD, value: "${resources.db.password}" }
                  - { name: KC_BOOTSTRAP_ADMIN_USERNAME, value: admin }
                  - { name: KC_BOOTSTRAP_ADMIN_PASSWORD, value: "${secrets.adminPassword}" }
                  - { name: CLIENT_SECRET, value: "${secrets.clientSecret}" }
                  - { name: REDIRECT_URI, value: "${inputs.redirectUri}" }
                  # Without a limit on the container, the heap could grow to most of the node's memory.
                  - { name: JAVA_OPTS_KC_HEAP, value: -Xms64m -Xmx512m }
                startupProbe:
                  httpGet: { path: /realms/app, port: 8080 }
                  periodSeconds: 2
                  timeoutSeconds: 5
                  failureThreshold: 1800
                readinessProbe:
                  tcpSocket: { port: 8080 }
                volumeMounts: [{ name: realm, mountPath: /opt/keycloak/data/import, readOnly: true }]
            volumes:
              - name: realm
                configMap:
                  name: ${instance.name}
    - apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata:
        name: ${instance.name}
        annotations: { kubernetes.io/tls-acme: "true" }
      spec:
        tls: [{ hosts: ["${inputs.host}"], secretName: "${instance.name}-tls" }]
        rules:
          - host: ${inputs.host}
            http:
              paths:
                - path: /
                  pathType: Prefix
                  backend:
                    service:
                      name: ${instance.name}
                      port: { number: 8080 }
