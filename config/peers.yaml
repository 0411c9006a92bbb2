# Monolithic mode with replicas. All replicas use this file and one bucket: docs/peers.md
#
#   java -jar tempo.jar -config.file=config/peers.yaml -config.expand-env
#
# Values in braces after a dollar sign are environment variables; the text after :- is the default.

peers:
  enabled: true
  # Spans are in the bucket before they are acknowledged, so no disk has to survive.
  # From four requests per second in total, each replica writes four times a second: about $52 a month at S3's prices, or $13
  # with log_interval: 1s. With log: local and persistent disks there are no such writes, but a lost
  # machine loses its recent spans.
  # log: bucket

# Time for the load balancer to notice that a replica is stopping.
shutdown_delay: 5s
# Grafana streams results over the API's port.
stream_over_http_enabled: true

server:
  http_listen_port: 3200
  # Replicas call each other on this port. Do not expose it to clients.
  grpc_listen_port: 9095

distributor:
  receivers:
    otlp:
      protocols:
        grpc:
          endpoint: "0.0.0.0:4317"
        http:
          endpoint: "0.0.0.0:4318"

storage:
  trace:
    backend: s3
    s3:
      bucket: ${S3_BUCKET:-tempo}
      endpoint: ${S3_ENDPOINT:-s3.eu-central-1.amazonaws.com}
      access_key: ${S3_ACCESS_KEY:-}
      secret_key: ${S3_SECRET_KEY:-}
      insecure: ${S3_INSECURE:-false}

overrides:
  defaults:
    # A rate limit in bytes per second, shared by all replicas. Without one, only memory slows senders.
    # ingestion: {rate_strategy: global, rate_limit_bytes: 100000000}
    metrics_generator:
      # Scrape /generator/metrics of each replica, not through the load balancer.
      processors: [service-graphs, span-metrics]
