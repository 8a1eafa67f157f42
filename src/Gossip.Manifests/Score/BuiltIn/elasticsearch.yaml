apiVersion: gossip.dev/v1
kind: Component
metadata:
  name: elasticsearch
spec:
  description: An Elasticsearch server on a volume, over plain HTTP with a password
  inputs:
    image: { default: "elasticsearch:9.3.0", description: "The official image, or one that takes the same variables" }
    size: { default: 1Gi, description: The size of the volume }
    storageClass: { description: "Of the volume, such as replicated" }
    heap: { default: 512m, description: The size of the Java heap }
  secrets: [password]
  resources:
    data:
      type: volume
      params:
        size: ${inputs.size}
        storageClass: ${inputs.storageClass}
  outputs:
    host: ${instance.name}
    port: 9200
    username: elastic
    password: ${secrets.password}
    url: http://elastic:${secrets.password}@${instance.name}:9200
  objects:
    - apiVersion: v1
      kind: Service
      metadata:
        name: ${instance.name}
      spec:
        selector:
          gossip.dev/instance: ${instance.name}
        ports: [{ name: http, port: 9200 }]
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
            securityContext: { fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch }
            containers:
              - name: elasticsearch
                image: ${inputs.image}
                env:
                  - { name: ELASTIC_PASSWORD, value: "${secrets.password}" }
                  - { name: ES_JAVA_OPTS, value: "-Xms${inputs.heap} -Xmx${inputs.heap}" }
                  - { name: ES_SETTING_DISCOVERY_TYPE, value: single-node }
                  - { name: ES_SETTING_XPACK_SECURITY_ENABLED, value: "true" }
                  - { name: ES_SETTING_XPACK_SECURITY_HTTP_SSL_ENABLED, value: "false" }
                  # The port between servers has no password, and a single server does not need it.
                  - { name: ES_SETTING_TRANSPORT_HOST, value: 127.0.0.1 }
                  # Memory maps would need a higher vm.max_map_count on the node.
                  - { name: ES_SETTING_NODE_STORE_ALLOW__MMAP, value: "false" }
                # The port is open while the indices are still being recovered.
                startupProbe:
                  exec:
                    command:
                      - sh
                      - -c
                      - curl -sf -u "elastic:$ELASTIC_PASSWORD" '127.0.0.1:9200/_cluster/health?wait_for_status=yellow&timeout=1s'
                  periodSeconds: 1
                  timeoutSeconds: 5
                  failureThreshold: 3600
                readinessProbe:
                  tcpSocket: { port: 9200 }
                volumeMounts: [{ name: data, mountPath: /usr/share/elasticsearch/data }]
            volumes:
              - name: data
                persistentVolumeClaim:
                  claimName: ${resources.data.claim}
