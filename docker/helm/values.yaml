# single: one process with a volume, which needs nothing else.
# peers: identical instances. They need a bucket in config.storage.
# components: a workload for each component. They need a bucket, and config.ingest.kafka.address.
mode: single

image:
  # Your build of docker/Dockerfile. The chart of a release names that release's image.
  repository: tempo
  tag: ""    # default: the chart's appVersion
  pullSecrets: []

# Merged over the chart's configuration: docs/configuration.md. Leave the ports as they are.
# Write secrets as ${NAME}, and provide them through envFrom.
config: {}
#  storage:
#    trace:
#      backend: s3
#      s3: {bucket: traces, endpoint: s3.eu-central-1.amazonaws.com, access_key: "${KEY}", secret_key: "${SECRET}"}
#  ingest:
#    kafka: {address: "kafka:9092"}
envFrom: []    # - secretRef: {name: tempo-bucket}
# Names of secrets with tokens or certificates. Each is mounted at /etc/secrets/<name>.
secretFiles: []
serviceAccount:
  annotations: {}    # for a cloud's workload identity

# For single and peers. Without volumes, peers keep their log in the bucket: about $52 a month each.
persistence:
  enabled: true
  size: 20Gi
  storageClass: ""

# Of every workload. The heap follows the memory.
defaults:
  replicas: 1
  cpu: 250m
  memory: 1Gi
  env: []
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  # If true, an upgrade leaves running pods alone. Hold one zone of live-stores while the other restarts;
  # answers are partial if both do.
  hold: false

single: {cpu: "1", memory: 2Gi}
peers: {replicas: 3, cpu: "1", memory: 2Gi}
components:
  distributor: {replicas: 2, memory: 512Mi}
  # Each zone holds all recent spans. They avoid each other's nodes and availability zones; nodeSelector enforces it.
  live-store-zone-a: {memory: 2Gi}
  live-store-zone-b: {memory: 2Gi}
  block-builder: {}
  metrics-generator: {memory: 512Mi}
  query-frontend: {replicas: 2}
  querier: {replicas: 2, memory: 2Gi}
  backend-scheduler: {}
  backend-worker: {}

# The UI and the query API. Set up config.auth first: docs/security.md
ingress:
  host: ""
  className: ""
  tlsSecret: ""
  annotations: {}

monitoring:
  podMonitor: false    # these two need the Prometheus operator
  alerts: false
  dashboard: false     # a ConfigMap for Grafana's sidecar
  labels: {}           # by which your Prometheus selects monitors and rules
