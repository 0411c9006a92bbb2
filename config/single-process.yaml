# Monolithic mode, with data in local files. Run it with
#
#   ./tempo -config.file=config/single-process.yaml
#
# and check it with -config.verify. Commented keys show their default, or an example.
# All keys: docs/configuration.md

# If true, requests name their tenant in X-Scope-OrgID. Otherwise all data belongs to "single-tenant".
# multitenancy_enabled: false

server:
  # The HTTP API, Grafana's data source and the web UI. They listen on all interfaces, because the
  # receivers below do, unless an address is given. That address also applies to gRPC.
  http_listen_port: 3200
  # http_listen_address: localhost
  # grpc_listen_port: 9095
  # log_level: info
  # log_format: logfmt

distributor:
  receivers:
    otlp:
      protocols:
        grpc:
          endpoint: "0.0.0.0:4317"
        http:
          endpoint: "0.0.0.0:4318"
  # Longer attribute keys and values are truncated.
  # max_attribute_bytes: 4000000
  # Accepts OTLP logs, and attaches their exceptions to the spans in which they were logged.
  # exceptions_from_logs: true

storage:
  trace:
    backend: local
    local:
      path: ./tempo-data/blocks
    block:
      # vParquet5 or vParquet4.
      version: vParquet5
      # Attributes with a dedicated column are faster to query. Without a list, the most frequent
      # attributes get one.
      # parquet_dedicated_columns:
      # - {scope: resource, name: k8s.namespace.name, type: string}
      # - {scope: span, name: http.response.status_code, type: int}

# How long data is kept: docs/retention.md
backend_worker:
  compaction:
    block_retention: 336h
    # Maximum size of all blocks; the oldest expire first. If set, the oldest blocks are also deleted from a
    # nearly full disk before new spans are refused.
    # max_bytes: 50GiB

live_store:
  wal:
    path: ./tempo-data/live-store/traces
    # 0s forces each request to the disk before it is acknowledged. With an interval, senders do not
    # wait for a slow disk, and a power failure loses that much.
    # fsync_interval: 0s
  shutdown_marker_dir: ./tempo-data/live-store/shutdown-marker
  # How long a finished block is also kept here, where it is searched fastest.
  # complete_block_timeout: 20m
  # Memory for one tenant's spans that are not yet in a block. With 0, the limit follows the heap.
  # max_live_traces_bytes: 0

overrides:
  defaults:
    # With multitenancy, each tenant has these limits: bytes per second, bytes at once, and traces that
    # still receive spans. Otherwise only memory slows senders.
    # ingestion: {rate_limit_bytes: 30000000, burst_size_bytes: 30000000, max_traces_per_user: 10000}
    # Spans of a trace that exceeds this size are discarded. If set, it also truncates lookups by ID.
    # global:
    #   max_bytes_per_trace: 250000000
    metrics_generator:
      # Span metrics, at /generator/metrics for Prometheus to scrape: docs/metrics-from-traces.md
      processors: [service-graphs, span-metrics]
  # Per-tenant overrides, reloaded every 10 seconds.
  # per_tenant_override_config: /etc/tempo/overrides.yaml

# Severe incidents as alerts: docs/operations.md. List each instance of a cluster.
# alertmanager:
#   url: [http://localhost:9093]
#   min_severity: warning
