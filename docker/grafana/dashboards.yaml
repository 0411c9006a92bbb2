# Loads docker/helm/monitoring/dashboard.json in compose.distributed.yaml.
apiVersion: 1
providers:
  - name: tempo
    type: file
    options: {path: /etc/grafana/dashboards}
