# One container a component, with Kafka, an S3 store, Grafana and Prometheus:
#   docker compose -f docker/compose.distributed.yaml up
# Send spans to localhost:4317 (OTLP/gRPC) or localhost:4318 (OTLP/HTTP); Grafana is on
# http://localhost:3000. For a look at the parts working together, not for production: one broker,
# one disk, no TLS, a password that is written here, and memory limits that let everything run on a
# laptop with 8 GB.
name: tempo-distributed

x-component: &component
  image: tempo:latest
  pull_policy: never  # the distributor's build makes it
  restart: unless-stopped
  stop_grace_period: 90s
  environment: &environment
    KAFKA_ADDRESS: kafka:9092
    S3_ENDPOINT: minio:9000
    S3_BUCKET: tempo
    S3_ACCESS_KEY: tempo
    S3_SECRET_KEY: tempo-secret
    S3_INSECURE: "true"
    FRONTEND_ADDRESS: query-frontend:9095
    SCHEDULER_ADDRESS: backend-scheduler:9095
  volumes:
    - ../config/distributed.yaml:/etc/tempo/tempo.yaml:ro
  depends_on: &needs
    kafka:
      condition: service_healthy
    bucket:
      condition: service_completed_successfully
  mem_limit: 512m

services:
  distributor:
    <<: *component
    build:
      context: ..
      dockerfile: docker/Dockerfile
    pull_policy: build
    command: ["-target=distributor", "-config.file=/etc/tempo/tempo.yaml", "-config.expand-env"]
    ports: ["127.0.0.1:4317:4317", "127.0.0.1:4318:4318"]

  live-store-zone-a-0:
    <<: *component
    hostname: live-store-zone-a-0
    mem_limit: 768m
    command: ["-target=live-store", "-config.file=/etc/tempo/tempo.yaml", "-config.expand-env"]

  live-store-zone-b-0:
    <<: *component
    hostname: live-store-zone-b-0
    mem_limit: 768m
    command: ["-target=live-store", "-config.file=/etc/tempo/tempo.yaml", "-config.expand-env"]

  block-builder-0:
    <<: *component
    hostname: block-builder-0
    mem_limit: 768m
    command: ["-target=block-builder", "-config.file=/etc/tempo/tempo.yaml", "-config.expand-env"]

  metrics-generator-0:
    <<: *component
    hostname: metrics-generator-0
    command: ["-target=metrics-generator", "-config.file=/etc/tempo/tempo.yaml", "-config.expand-env"]

  query-frontend:
    <<: *component
    # redaction_enabled, since the host is not local to a container. Ports are published on 127.0.0.1 only.
    command: ["-target=query-frontend", "-config.file=/etc/tempo/tempo.yaml", "-config.expand-env", "-redaction-enabled=true"]
    ports: ["127.0.0.1:3200:3200"]

  querier-0:
    <<: *component
    command: ["-target=querier", "-config.file=/etc/tempo/tempo.yaml", "-config.expand-env"]

  querier-1:
    <<: *component
    command: ["-target=querier", "-config.file=/etc/tempo/tempo.yaml", "-config.expand-env"]

  backend-scheduler:
    <<: *component
    command: ["-target=backend-scheduler", "-config.file=/etc/tempo/tempo.yaml", "-config.expand-env"]

  backend-worker:
    <<: *component
    command: ["-target=backend-worker", "-config.file=/etc/tempo/tempo.yaml", "-config.expand-env"]

  kafka:
    image: apache/kafka:4.4.0
    restart: unless-stopped
    mem_limit: 768m
    environment:
      KAFKA_HEAP_OPTS: -Xmx384m
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_MESSAGE_MAX_BYTES: 16000000
      # Longer than block-builders may be away.
      KAFKA_LOG_RETENTION_HOURS: 24
      KAFKA_LOG_DIRS: /var/lib/kafka/data
    volumes:
      - span-log:/var/lib/kafka/data
    healthcheck:
      test: ["CMD", "bash", "-c", "< /dev/tcp/localhost/9092"]
      interval: 5s
      timeout: 5s
      retries: 20

  # A fork of MinIO, whose own images are no longer published.
  minio:
    image: pgsty/silo:RELEASE.2026-11-12T00-00-00Z
    command: ["server", "/data"]
    restart: unless-stopped
    mem_limit: 512m
    environment:
      MINIO_ROOT_USER: tempo
      MINIO_ROOT_PASSWORD: tempo-secret
    volumes:
      - blocks:/data
    healthcheck:
      test: ["CMD", "mc", "ready", "local"]
      interval: 5s
      timeout: 5s
      retries: 20

  # Makes the bucket, once.
  bucket:
    image: pgsty/silo:RELEASE.2026-11-12T00-00-00Z
    depends_on:
      minio:
        condition: service_healthy
    entrypoint: ["/bin/sh", "-c"]
    command: ["mc alias set store http://minio:9000 tempo tempo-secret && mc mb --ignore-existing store/tempo"]

  prometheus:
    image: prom/prometheus:v3.16.0
    restart: unless-stopped
    mem_limit: 256m
    command: ["--config.file=/etc/prometheus/prometheus.yml", "--enable-feature=exemplar-storage"]
    volumes:
      - ./prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ./helm/monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro
    ports: ["127.0.0.1:9090:9090"]

  grafana:
    image: grafana/grafana:13.3.2
    restart: unless-stopped
    mem_limit: 512m
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Admin
    volumes:
      - ./grafana/distributed.yaml:/etc/grafana/provisioning/datasources/tempo.yaml:ro
      - ./grafana/dashboards.yaml:/etc/grafana/provisioning/dashboards/tempo.yaml:ro
      - ./helm/monitoring/dashboard.json:/etc/grafana/dashboards/tempo.json:ro
    ports: ["127.0.0.1:3000:3000"]

volumes:
  blocks:
  span-log:
