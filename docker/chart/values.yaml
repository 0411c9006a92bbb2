# Values for Tempo's Helm chart tempo-distributed 3 with this project's image. Add yours for Kafka, storage and
# receivers. The chart's gateway has no route to the UI: use port 3200 of the query-frontend's service.
tempo:
  image: {registry: registry.example.com, repository: tempo, tag: "1"}
  # The chart's default, /ready, restarts pods while Kafka is unavailable.
  livenessProbe:
    httpGet: {path: /status/version, port: http-metrics}
  structuredConfig:
    stream_over_http_enabled: true
    # Kafka assigns the partitions, so any number of block-builders suits any topic.
    # In a running installation, change this while the block-builders are scaled to 0.
    block_builder: {partitions_per_instance: 0}
    # A restarted live-store is ready only when it has caught up.
    live_store: {readiness_target_lag: 10s}
    # The chart keeps 48 hours, and allows metrics queries over 3.
    backend_worker: {compaction: {block_retention: 336h}}
    backend_scheduler: {provider: {compaction: {compaction: {block_retention: 336h}}}}
    query_frontend: {metrics: {max_duration: 336h}}
# The heap is 60% of the memory limit (half below 640Mi). Without a limit it follows the node's processors and memory.
distributor:
  resources: {limits: {memory: 512Mi}}
  terminationGracePeriodSeconds: 90
querier:
  resources: {limits: {memory: 1Gi}}
queryFrontend:
  resources: {limits: {memory: 1Gi}}
liveStore:
  enabled: true
  replicas: 3    # in each zone
  resources: {limits: {memory: 1Gi}}
  # With one zone, results are partial while a live-store restarts. Check that your release of the chart has this key.
  zoneAwareReplication:
    enabled: true
    zones: [{name: zone-a}, {name: zone-b}]
blockBuilder:
  enabled: true
  replicas: 3
  resources: {limits: {memory: 1Gi}}
backendScheduler:
  resources: {limits: {memory: 1Gi}}
backendWorker:
  resources: {limits: {memory: 1Gi}}
ingest:
  kafka: {auto_create_topic_default_partitions: 3}
memcached:
  enabled: false    # not used by this image
