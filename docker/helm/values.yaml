# single: monolithic mode with a volume, which needs nothing else.
# peers: monolithic mode with replicas. They need a bucket in config.storage.
# components: microservices mode. They need a bucket, and config.ingest.kafka.address.
mode: single
# An upgrade that changes the mode or the storage backend is refused with the steps to take first.
# After these, confirm it with the new pair, such as peers/s3.
confirmChange: ""
# Runs -config.verify in a job for each workload before an upgrade, so that a mistake replaces no pod.
verifyConfig: true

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
# Names of ConfigMaps, as for the limits of tenants. Each is mounted at /etc/config/<name>.
configMapFiles: []
podSecurityContext:
  runAsNonRoot: true
  fsGroup: 10001    # null on OpenShift, which assigns one
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
serviceAccount:
  annotations: {}    # for a cloud's workload identity

# For single and peers. Peers keep their log in the bucket, for about $52 a month each, so they need
# volumes only with config.peers.log: local.
persistence:
  enabled: true
  # Without a bucket, the oldest blocks expire when all take 70% of it, unless
  # config.backend_worker.compaction.max_bytes is set. To grow it: docs/kubernetes.md
  size: 20Gi
  storageClass: ""

# Settings of every workload. The heap is 60% of the memory (half below 640Mi); see docs/deployment.md#sizing.
defaults:
  replicas: 1
  # If true, the chart does not set replicas, so that an upgrade does not undo the work of your autoscaler.
  autoscaled: false
  cpu: ""       # default: 1 for single and peers, 250m for a component
  # Without a limit, compaction runs only one job while the node is busy, whatever cpu requests.
  cpuLimit: ""
  memory: ""    # default: 2Gi for single and peers, 1Gi for a component that names none below
  # For scratch files; a compaction in a bucket takes up to 3Gi.
  ephemeralStorage: ""    # default: 4Gi for single and peers, 1Gi for a component that names none below
  podLabels: {}
  env: []
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  # If true, an upgrade leaves running pods alone. Hold one zone of live-stores while the other restarts;
  # query results are partial if both do.
  hold: false

single: {}
peers: {replicas: 3}
components:
  distributor: {replicas: 2, memory: 512Mi}
  # Each zone holds all recent spans. They avoid each other's nodes and availability zones; nodeSelector enforces it.
  live-store-zone-a: {memory: 2Gi, ephemeralStorage: 4Gi}
  live-store-zone-b: {memory: 2Gi, ephemeralStorage: 4Gi}
  block-builder: {}
  metrics-generator: {memory: 512Mi}
  query-frontend: {replicas: 2}
  querier: {replicas: 2, memory: 2Gi}
  backend-scheduler: {}
  backend-worker: {ephemeralStorage: 4Gi}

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
  tokenSecret: ""      # with config.auth: a secret whose key "token" may read the metrics; required with multitenancy
  # With config.server.http_tls_config: the PodMonitor's tlsConfig, such as serverName and ca.
  # If it is empty, Prometheus does not verify the certificate.
  tlsConfig: {}
