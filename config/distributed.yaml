# Microservices mode. All components use this file, and -target selects one: docs/kafka.md
#
#   java -jar tempo.jar -target=querier -config.file=config/distributed.yaml -config.expand-env
#
# Values in braces after a dollar sign are environment variables; the text after :- is the default.
# All keys: docs/configuration.md

server:
  http_listen_port: 3200
  grpc_listen_port: 9095

distributor:
  receivers:
    otlp:
      protocols:
        grpc:
          endpoint: "0.0.0.0:4317"
        http:
          endpoint: "0.0.0.0:4318"

# Distributors write to this topic; live-stores, block-builders and metrics-generators read it.
ingest:
  kafka:
    address: ${KAFKA_ADDRESS:-localhost:9092}
    topic: ${KAFKA_TOPIC:-tempo}
    # Used if the topic does not exist. At least the number of live-stores in a zone.
    auto_create_topic_default_partitions: 6

# Each live-store needs a stable name that ends in a number: by default the host name, as a StatefulSet
# gives it. The part before the number is the consumer group of its zone.
live_store:
  wal:
    # Scratch space for local blocks. Nothing in it is needed after a restart.
    path: /var/tempo/live-store

block_builder:
  # Must be equal on all components: a block has the spans of one cycle.
  consume_cycle_duration: 5m

querier:
  frontend_worker:
    # All addresses behind the name are used. Every component reports its status there: docs/status.md
    frontend_address: ${FRONTEND_ADDRESS:-localhost:9095}

backend_worker:
  backend_scheduler_addr: ${SCHEDULER_ADDRESS:-localhost:9095}
  compaction:
    # docs/retention.md
    block_retention: 336h

storage:
  trace:
    backend: s3
    # How soon query-frontends see new blocks.
    blocklist_poll: 1m
    s3:
      bucket: ${S3_BUCKET:-tempo}
      endpoint: ${S3_ENDPOINT:-s3.eu-central-1.amazonaws.com}
      access_key: ${S3_ACCESS_KEY:-}
      secret_key: ${S3_SECRET_KEY:-}
      insecure: ${S3_INSECURE:-false}

overrides:
  defaults:
    # With multitenancy, these limits apply to each tenant; raise them for a large one.
    # ingestion: {rate_limit_bytes: 30000000, burst_size_bytes: 30000000}
    # For -target=metrics-generator: docs/metrics-from-traces.md
    metrics_generator:
      processors: [service-graphs, span-metrics]
# metrics_generator:
#   storage:
#     remote_write:
#     - url: http://prometheus:9090/api/v1/write
