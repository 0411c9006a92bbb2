# Everything in one process, Prometheus and Grafana: docker compose -f docker/compose.yaml up
# Send spans to localhost:4317 (OTLP/gRPC) or localhost:4318 (OTLP/HTTP); Grafana is on
# http://localhost:3000, the API on http://localhost:3200.
name: tempo

services:
  tempo:
    build:
      context: ..
      dockerfile: docker/Dockerfile
    image: tempo:latest
    pull_policy: build
    restart: unless-stopped
    stop_grace_period: 90s
    # redaction_enabled, since the host is not local to a container. Ports are published on 127.0.0.1 only.
    command: ["-config.file=/etc/tempo/tempo.yaml", "-redaction-enabled=true"]
    volumes:
      - ../config/single-process.yaml:/etc/tempo/tempo.yaml:ro
      - tempo-data:/var/tempo
    ports: ["127.0.0.1:3200:3200", "127.0.0.1:4317:4317", "127.0.0.1:4318:4318"]
    mem_limit: 2g

  prometheus:
    image: prom/prometheus:v3.16.0
    restart: unless-stopped
    command: ["--config.file=/etc/prometheus/prometheus.yml", "--enable-feature=exemplar-storage"]
    volumes:
      - ./prometheus.single.yaml:/etc/prometheus/prometheus.yml:ro
    ports: ["127.0.0.1:9090:9090"]

  grafana:
    image: grafana/grafana:13.3.2
    restart: unless-stopped
    depends_on: [tempo, prometheus]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Admin
    volumes:
      - ./grafana/tempo.yaml:/etc/grafana/provisioning/datasources/tempo.yaml:ro
    ports: ["127.0.0.1:3000:3000"]

volumes:
  tempo-data:
