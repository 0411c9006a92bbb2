{{- define "tempo.scrapeAccess" }}
{{- if eq (include "tempo.scheme" .) "https" }}
scheme: https
{{- /* Prometheus connects to a pod's address, which a certificate does not name. */}}
tlsConfig: {{ .Values.monitoring.tlsConfig | default (dict "insecureSkipVerify" true) | toJson }}
{{- end }}
{{- with .Values.monitoring.tokenSecret }}
authorization: {credentials: {name: {{ . }}, key: token}}
{{- end }}
{{- end }}

{{- if .Values.monitoring.podMonitor }}
{{- $config := include "tempo.config" . | fromYaml }}
{{- $auth := $config.auth | default dict }}
{{- /* As the server decides it. */}}
{{- $protected := and (or $auth.tokens_file $auth.oidc) (or $config.multitenancy_enabled $config.auth_enabled) }}
{{- if kindIs "bool" $auth.protect_metrics }}
  {{- $protected = $auth.protect_metrics }}
{{- end }}
{{- if and $protected (not .Values.monitoring.tokenSecret) }}
  {{- fail "monitoring.podMonitor needs monitoring.tokenSecret, since /metrics needs a token: name a secret whose key token has the role read for all tenants, or set config.auth.protect_metrics to false" }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $.Release.Name }}
  labels: {{- include "tempo.labels" $ | nindent 4 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "tempo.labels" $ | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      {{- include "tempo.scrapeAccess" . | trim | nindent 6 }}
    - port: http
      {{- include "tempo.scrapeAccess" . | trim | nindent 6 }}
      path: /generator/metrics
      honorLabels: true    # keeps job and instance of the services
      relabelings:
        - {action: keep, sourceLabels: [__meta_kubernetes_pod_label_workload], regex: all|metrics-generator}
        - {action: replace, targetLabel: job, replacement: {{ .Release.Name }}-traces}
{{- end }}
{{- if .Values.monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $.Release.Name }}
  labels: {{- include "tempo.labels" $ | nindent 4 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec: {{- .Files.Get "monitoring/alerts.yaml" | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}-dashboard
  labels: {{- include "tempo.labels" $ | nindent 4 }}
    grafana_dashboard: "1"
data:
  tempo.json: {{ .Files.Get "monitoring/dashboard.json" | toJson }}
{{- end }}
