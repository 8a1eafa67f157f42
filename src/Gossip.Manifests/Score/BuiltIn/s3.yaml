apiVersion: gossip.dev/v1
kind: Component
metadata:
  name: s3
spec:
  description: An S3 bucket in a SeaweedFS server, on a volume. Clients use path-style addresses
  inputs:
    image: { default: "chrislusf/seaweedfs:4.18", description: "An image with the program weed and a shell" }
    size: { default: 1Gi, description: The size of the volume }
    storageClass: { description: "Of the volume, such as replicated" }
    bucket: { default: app, description: Is created at the start }
  secrets: [accessKey, secretKey]
  resources:
    data:
      type: volume
      params:
        size: ${inputs.size}
        storageClass: ${inputs.storageClass}
  outputs:
    host: ${instance.name}
    port: 8333
    endpoint: http://${instance.name}:8333
    region: us-east-1
    bucket: ${inputs.bucket}
    access_key_id: ${secrets.accessKey}
    secret_key: ${secrets.secretKey}
    aws_access_key_id: ${secrets.accessKey}
    aws_secret_key: ${secrets.secretKey}
  objects:
    # The gateway also listens on a gRPC port, which checks no key.
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata:
        name: ${instance.name}
      spec:
        podSelector:
          matchLabels:
            gossip.dev/instance: ${instance.name}
        ingress: [{ ports: [{ port: 8333 }] }]
    - apiVersion: v1
      kind: Service
      metadata:
        name: ${instance.name}
      spec:
        selector:
          gossip.dev/instance: ${instance.name}
        ports: [{ name: s3, port: 8333 }]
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
              - name: s3
                image: ${inputs.image}
                # Only the S3 gateway checks a key, so the other parts listen on loopback.
                command:
                  - weed
                  - server
                  - -dir=/data
                  - -ip=127.0.0.1
                  - -ip.bind=127.0.0.1
                  - -master.peers=none
                  - -master.volumeSizeLimitMB=256
                  - -volume.max=10000
                  - -s3
                  - -s3.ip.bind=0.0.0.0
                  - -s3.port.iceberg=0
                env:
                  - { name: AWS_ACCESS_KEY_ID, value: "${secrets.accessKey}" }
                  - { name: AWS_SECRET_ACCESS_KEY, value: "${secrets.secretKey}" }
                  - { name: BUCKET, value: "${inputs.bucket}" }
                # The server has no option for a first bucket, so the probe creates it. It also has writes flushed to the disk.
                startupProbe:
                  exec:
                    command:
                      - sh
                      - -ec
                      - |
                        wget -qO /dev/null http://127.0.0.1:8333/healthz
                        ask() { echo "$*" | weed shell -master=127.0.0.1:9333 -filer=127.0.0.1:8888; }
                        has_bucket() { ask s3.bucket.list | tr -s '\t ' '\n' | grep -qxF -- "$BUCKET"; }
                        ask fs.configure -locationPrefix=/buckets/ -fsync -apply
                        has_bucket || ask s3.bucket.create -name "$BUCKET"
                        has_bucket
                  periodSeconds: 1
                  timeoutSeconds: 30
                  failureThreshold: 3600
                readinessProbe:
                  httpGet: { path: /healthz, port: 8333 }
                volumeMounts: [{ name: data, mountPath: /data }]
            volumes:
              - name: data
                persistentVolumeClaim:
                  claimName: ${resources.data.claim}
