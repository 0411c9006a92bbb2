# A component of LocalCluster, which fills in the names in angle brackets.
# config/distributed.sh leaves out the marked lines.
usage_report: {reporting_enabled: false}
multitenancy_enabled: <tenants>
stream_over_http_enabled: true
server:
  http_listen_address: 127.0.0.1
  http_listen_port: <http>
  http_server_write_timeout: <timeout>
  grpc_listen_address: 127.0.0.1
  grpc_listen_port: <grpc>
memberlist: # only for Tempo
  bind_addr: [127.0.0.1] # only for Tempo
  bind_port: <gossip> # only for Tempo
  advertise_addr: 127.0.0.1 # only for Tempo
  advertise_port: <gossip> # only for Tempo
  join_members: ["127.0.0.1:<seed>"] # only for Tempo
  abort_if_cluster_join_fails: false # only for Tempo
distributor:
  ring: {instance_addr: 127.0.0.1} # only for Tempo
  receivers:
    otlp:
      protocols:
        grpc: {endpoint: "127.0.0.1:<otlpGrpc>"}
        http: {endpoint: "127.0.0.1:<otlpHttp>"}
ingest:
  kafka:
    address: 127.0.0.1:<kafka>
    topic: tempo
    auto_create_topic_default_partitions: <partitions>
live_store:
  ring: {instance_id: live-store-0, instance_addr: 127.0.0.1}
  wal: {path: "<folder>/live"}
  shutdown_marker_dir: "<folder>/markers"
block_builder:
  instance_id: block-builder-0
  partitions_per_instance: <partitions>
  consume_cycle_duration: 30s
  wal: {path: "<folder>/builder"}
metrics_generator:
  ring: {instance_addr: 127.0.0.1} # only for Tempo
  storage: {path: "<folder>/generator"}
query_frontend:
  query_end_cutoff: 0s
  search: {max_duration: 0s}
  metrics: {max_duration: 0s}
querier:
  frontend_worker: {frontend_address: "127.0.0.1:<frontend>", id: <name>}
backend_scheduler:
  local_work_path: "<folder>"
  provider: <provider>
backend_worker:
  backoff: <backoff>
  compaction: {block_retention: <retention>}
  backend_scheduler_addr: 127.0.0.1:<scheduler>
  ring: {instance_addr: 127.0.0.1} # only for Tempo
storage:
  trace:
    backend: <backend>
    blocklist_poll: <poll>
    wal: {path: "<folder>/wal"} # only for Tempo
    local: {path: "<blocks>"}
    s3: {endpoint: "<s3>", bucket: traces, region: local, access_key: <name>, secret_key: tempo, insecure: true, forcepathstyle: true}
overrides:
  defaults:
    ingestion: {rate_limit_bytes: 1000000000, burst_size_bytes: 1000000000, max_traces_per_user: 0}
    metrics_generator: {processors: [service-graphs, span-metrics]}
