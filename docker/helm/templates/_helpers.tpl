{{- define "tempo.labels" -}}
app.kubernetes.io/name: tempo
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The labels of a target's pods. Takes a list of the root context and the target. */}}
{{- define "tempo.selector" -}}
{{ include "tempo.labels" (first .) }}
app.kubernetes.io/component: {{ eq (first .).Values.mode "components" | ternary (last .) "all" }}
{{- end }}

{{- define "tempo.baseConfig" -}}
stream_over_http_enabled: true
server: {http_listen_port: 3200, grpc_listen_port: 9095}
distributor:
  receivers:
    otlp:
      protocols:
        grpc: {endpoint: "0.0.0.0:4317"}
        http: {endpoint: "0.0.0.0:4318"}
storage:
  trace:
    backend: local
    local: {path: /var/tempo/blocks}
overrides:
  defaults:
    metrics_generator: {processors: [service-graphs, span-metrics]}
{{- if ne .Values.mode "single" }}
shutdown_delay: 5s
{{- end }}
{{- if eq .Values.mode "peers" }}
peers: {enabled: true, log: {{ ternary "local" "bucket" .Values.persistence.enabled }}}
{{- else if eq .Values.mode "components" }}
ingest:
  kafka: {topic: tempo}
live_store:
  ring: {instance_id: "${POD_NAME}"}
  readiness_target_lag: 10s
querier:
  frontend_worker: {frontend_address: "{{ .Release.Name }}-query-frontend:9095"}
backend_worker:
  backend_scheduler_addr: "{{ .Release.Name }}-backend-scheduler:9095"
{{- end }}
{{- end }}

{{/* The configuration of all pods, checked against the mode. */}}
{{- define "tempo.config" -}}
{{- $mode := .Values.mode }}
{{- $config := mergeOverwrite (include "tempo.baseConfig" . | fromYaml) .Values.config }}
{{- if not (has $mode (list "single" "peers" "components")) }}
  {{- fail (printf "mode is %q, expected single, peers or components" $mode) }}
{{- else if and (ne $mode "single") (eq $config.storage.trace.backend "local") }}
  {{- fail (printf "mode %s needs a bucket: set config.storage.trace.backend to s3, gcs or azure" $mode) }}
{{- else if and (eq $mode "components") (not (dig "ingest" "kafka" "address" "" $config)) }}
  {{- fail "mode components needs config.ingest.kafka.address" }}
{{- end }}
{{- toYaml $config }}
{{- end }}
