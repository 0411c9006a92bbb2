# The default /conf/tempo.yaml that Tempo's Helm chart gives all components, for
# docker/test.sh. Here one partition is enough, and blocks are in a folder that all share.
multitenancy_enabled: false
usage_report:
  reporting_enabled: true
stream_over_http_enabled: false
block_builder:
  partitions_per_instance: 1
live_store:
  ring:
    kvstore:
      store: memberlist
backend_scheduler:
  work:
    prune_age: 1h
    dead_job_timeout: 24h
  maintenance_interval: 1m
  backend_flush_interval: 1m
  provider:
    retention:
      interval: 1h
    compaction:
      compaction: &compaction
        block_retention: 48h
        compacted_block_retention: 1h
        compaction_cycle: 30s
        compaction_window: 1h
        max_block_bytes: 107374182400
        max_compaction_objects: 6000000
        max_time_per_tenant: 5m
        retention_concurrency: 10
      max_jobs_per_tenant: 1000
      min_input_blocks: 2
      max_input_blocks: 4
      max_compaction_level: 0
      min_cycle_interval: 30s
  job_timeout: 15s
  local_work_path: /var/tempo
backend_worker:
  backend_scheduler_addr: tempo-backend-scheduler:9095
  backoff:
    min_period: 100ms
    max_period: 1m
    max_retries: 0
  compaction: *compaction
  finish_on_shutdown_timeout: 30s
  ring:
    kvstore:
      store: memberlist
distributor:
  ring:
    kvstore:
      store: memberlist
  receivers:
    otlp:
      protocols:
        http:
          endpoint: 0.0.0.0:4318
        grpc:
          endpoint: 0.0.0.0:4317
querier:
  frontend_worker:
    frontend_address: tempo-query-frontend-discovery:9095
  trace_by_id:
    query_timeout: 10s
  search:
    query_timeout: 30s
  max_concurrent_queries: 20
query_frontend:
  mcp_server:
    enabled: false
  max_outstanding_per_tenant: 2000
  max_retries: 2
  search:
    target_bytes_per_job: 104857600
    concurrent_jobs: 1000
    max_spans_per_span_set: 100
  trace_by_id:
    query_shards: 50
  metrics:
    concurrent_jobs: 1000
    target_bytes_per_job: 104857600
    max_duration: 3h
    query_backend_after: 30m
    interval: 5m
    duration_slo: 0s
    throughput_bytes_slo: 0
ingest:
  kafka:
    address: kafka:9092
    topic: tempo-traces
    auto_create_topic_enabled: true
    auto_create_topic_default_partitions: 1
memberlist:
  node_name: ""
  cluster_label: tempo.default
  randomize_node_name: true
  stream_timeout: 10s
  retransmit_factor: 2
  pull_push_interval: 30s
  gossip_interval: 1s
  gossip_nodes: 2
  gossip_to_dead_nodes_time: 30s
  min_join_backoff: 1s
  max_join_backoff: 1m
  max_join_retries: 10
  abort_if_cluster_join_fails: false
  rejoin_interval: 0s
  left_ingesters_timeout: 5m
  leave_timeout: 5s
  packet_dial_timeout: 5s
  packet_write_timeout: 5s
  bind_addr: []
  bind_port: 7946
  join_members:
  - dns+tempo-gossip-ring:7946
overrides:
  defaults: {}
  per_tenant_override_config: /runtime-config/overrides.yaml
server:
  http_listen_port: 3200
  log_level: info
  log_format: logfmt
  grpc_server_max_recv_msg_size: 4194304
  grpc_server_max_send_msg_size: 4194304
  http_server_read_timeout: 30s
  http_server_write_timeout: 30s
cache:
  caches:
  - memcached:
      host: tempo-memcached
      service: memcached-client
      consistent_hash: true
      timeout: 500ms
    roles:
    - parquet-footer
    - bloom
    - frontend-search
storage:
  trace:
    pool:
      max_workers: 400
      queue_depth: 20000
    backend: local
    blocklist_poll: 5m
    local:
      path: /var/tempo/traces
    wal:
      path: /var/tempo/wal
    search:
      prefetch_trace_count: 1000
