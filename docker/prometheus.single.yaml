# The scrape targets of compose.yaml: the process, and its metrics from traces.
global:
  scrape_interval: 15s
scrape_configs:
  - job_name: tempo
    static_configs: [{targets: ["tempo:3200"]}]
  - job_name: traces
    metrics_path: /generator/metrics
    honor_labels: true    # keeps job and instance of the services
    static_configs: [{targets: ["tempo:3200"]}]
