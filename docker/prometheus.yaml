# What Prometheus scrapes in compose.distributed.yaml.
global:
  scrape_interval: 15s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: tempo
    static_configs:
      - targets:
          - distributor:3200
          - live-store-zone-a-0:3200
          - live-store-zone-b-0:3200
          - block-builder-0:3200
          - metrics-generator-0:3200
          - query-frontend:3200
          - querier-0:3200
          - querier-1:3200
          - backend-scheduler:3200
          - backend-worker:3200
  - job_name: traces
    metrics_path: /generator/metrics
    honor_labels: true    # keeps job and instance of the services
    static_configs: [{targets: ["metrics-generator-0:3200"]}]
