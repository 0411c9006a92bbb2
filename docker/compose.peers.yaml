# Monolithic mode with three replicas behind a proxy, with an S3 store, Prometheus and Grafana:
#   docker compose -f docker/compose.peers.yaml up
# Send spans to localhost:4317 (OTLP/gRPC) or localhost:4318 (OTLP/HTTP). The web UI is on
# http://localhost:3200, Grafana on http://localhost:3000. The replicas have no volumes: remove one
# with `docker compose -f docker/compose.peers.yaml rm -sf tempo-2`, or kill it, and nothing is lost.
# For a trial, not for production: one disk behind the store, no TLS, and a password written here.
name: tempo-peers

x-instance: &instance
  image: tempo:latest
  pull_policy: never  # built by tempo-1
  restart: unless-stopped
  stop_grace_period: 90s
  # redaction_enabled, since the host is not local to a container. Ports are published on 127.0.0.1 only.
  command: ["-config.file=/etc/tempo/tempo.yaml", "-config.expand-env", "-redaction-enabled=true"]
  environment:
    S3_ENDPOINT: minio:9000
    S3_BUCKET: tempo
    S3_ACCESS_KEY: tempo
    S3_SECRET_KEY: tempo-secret
    S3_INSECURE: "true"
  volumes:
    - ../config/peers.yaml:/etc/tempo/tempo.yaml:ro
  depends_on:
    bucket:
      condition: service_completed_successfully
  mem_limit: 1g

services:
  tempo-1:
    <<: *instance
    build:
      context: ..
      dockerfile: docker/Dockerfile
    pull_policy: build
    hostname: tempo-1

  tempo-2:
    <<: *instance
    hostname: tempo-2

  tempo-3:
    <<: *instance
    hostname: tempo-3

  # The proxy. Clients and Grafana know only this name.
  tempo:
    image: haproxy:3.0
    restart: unless-stopped
    mem_limit: 128m
    volumes:
      - ./haproxy.peers.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro
    ports: ["127.0.0.1:3200:3200", "127.0.0.1:4317:4317", "127.0.0.1:4318:4318"]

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
      - ./prometheus.peers.yaml:/etc/prometheus/prometheus.yml:ro
    ports: ["127.0.0.1:9090:9090"]

  grafana:
    image: grafana/grafana:13.3.2
    restart: unless-stopped
    mem_limit: 512m
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Admin
    volumes:
      - ./grafana/tempo.yaml:/etc/grafana/provisioning/datasources/tempo.yaml:ro
    ports: ["127.0.0.1:3000:3000"]

volumes:
  blocks:
