{{- define "tempo.labels" -}}
app.kubernetes.io/name: tempo
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The labels of a target's pods. Takes a list of the root context and the target. */}}
{{- define "tempo.selector" -}}
{{ include "tempo.labels" (first .) }}
app.kubernetes.io/component: {{ eq (first .).Values.mode "components" | ternary (last .) "all" }}
{{- end }}

{{/* The values of this mode's workloads by name, with the defaults, as JSON. */}}
{{- define "tempo.workloads" -}}
{{- /* The pod of mode single can become the first replica of mode peers, so both have the same name and volume. */}}
{{- $named := .Values.components }}
{{- if eq .Values.mode "single" }}
  {{- $named = dict "all" (merge (dict "replicas" 1) .Values.single) }}
{{- else if eq .Values.mode "peers" }}
  {{- $named = dict "all" .Values.peers }}
{{- end }}
{{- $workloads := dict }}
{{- range $name, $own := $named }}
  {{- $_ := set $workloads $name (mergeOverwrite (deepCopy $.Values.defaults) $own) }}
{{- end }}
{{- toJson $workloads }}
{{- end }}

{{/* The names of the workloads of live-stores that have pods, as JSON. */}}
{{- define "tempo.zones" -}}
{{- $zones := list }}
{{- range $name, $own := .Values.components }}
  {{- $pod := mergeOverwrite (deepCopy $.Values.defaults) $own }}
  {{- if and (hasPrefix "live-store" $name) (or $pod.autoscaled (gt (int $pod.replicas) 0)) }}
    {{- $zones = append $zones $name }}
  {{- end }}
{{- end }}
{{- toJson $zones }}
{{- end }}

{{- define "tempo.baseConfig" -}}
stream_over_http_enabled: true
server: {http_listen_port: 3200, grpc_listen_port: 9095}
distributor:
  receivers:
    otlp:
      protocols:
        grpc:
          endpoint: "0.0.0.0:4317"
          {{- if ne .Values.mode "single" }}
          # Otherwise senders never reconnect, and new pods get no traffic.
          keepalive: {server_parameters: {max_connection_age: 5m}}
          {{- end }}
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
peers: {enabled: true, log: bucket}
{{- else if eq .Values.mode "components" }}
ingest:
  kafka: {topic: tempo}
live_store:
  # A restarted pod keeps its partitions only if it keeps its address.
  ring: {instance_id: "${POD_NAME}", instance_addr: "${POD_NAME}.{{ .Release.Name }}-live-store"}
  readiness_target_lag: 10s
  {{- if gt (len (include "tempo.zones" . | fromJsonArray)) 1 }}
  # Another zone serves queries while these partitions wait for their pod.
  remove_owner_on_shutdown: false
  session_timeout: 5m
  {{- end }}
querier:
  frontend_worker: {frontend_address: "{{ .Release.Name }}-query-frontend:9095"}
backend_worker:
  backend_scheduler_addr: "{{ .Release.Name }}-backend-scheduler:9095"
{{- end }}
{{- end }}

{{/* The configuration of all pods, checked against the mode. */}}
{{- define "tempo.config" -}}
{{- $mode := .Values.mode }}
{{- $config := mergeOverwrite (include "tempo.baseConfig" . | fromYaml) (deepCopy .Values.config) }}
{{- if not (has $mode (list "single" "peers" "components")) }}
  {{- fail (printf "mode is %q, expected single, peers or components" $mode) }}
{{- else if and (ne $mode "single") (eq $config.storage.trace.backend "local") }}
  {{- fail (printf "mode %s needs a bucket: set config.storage.trace.backend to s3, gcs or azure" $mode) }}
{{- else if and (eq $mode "components") (not (dig "ingest" "kafka" "address" "" $config)) }}
  {{- fail "mode components needs config.ingest.kafka.address" }}
{{- end }}
{{- if and .Values.persistence.enabled (eq $config.storage.trace.backend "local") }}
  {{- if not (hasKey (dig "backend_worker" "compaction" dict $config) "max_bytes") }}
    {{- /* A claim may have been enlarged by hand. The rest is for the log, compaction and replaced blocks. */}}
    {{- $claim := dig "claim" "status" "capacity" "storage" "0" (include "tempo.installed" . | fromJson) }}
    {{- $bytes := max (include "tempo.bytes" .Values.persistence.size) (include "tempo.bytes" $claim) }}
    {{- $limit := printf "%dMiB" (div (mul $bytes 7) 10485760) }}
    {{- $config = mergeOverwrite $config (dict "backend_worker" (dict "compaction" (dict "max_bytes" $limit))) }}
  {{- end }}
{{- end }}
{{- toYaml $config }}
{{- end }}

{{/* Named by its content, so that a pod keeps its configuration through a failed or held upgrade. */}}
{{- define "tempo.configName" -}}
{{ .Release.Name }}-{{ include "tempo.config" . | sha256sum | trunc 10 }}
{{- end }}

{{/* The bytes of a quantity such as 20Gi. */}}
{{- define "tempo.bytes" -}}
{{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
{{- $factor := get $units $unit | required (printf "persistence.size is %v, expected a size such as 20Gi" .) }}
{{- mulf (trimSuffix $unit (toString .)) $factor | int64 }}
{{- end }}

{{/* The thousandths of a CPU in a quantity such as 2 or 250m. */}}
{{- define "tempo.millicpus" -}}
{{- mulf (trimSuffix "m" (toString .)) (hasSuffix "m" (toString .) | ternary 1 1000) | int64 }}
{{- end }}

{{/* The scheme of the port http. */}}
{{- define "tempo.scheme" -}}
{{- dig "server" "http_tls_config" "cert_file" "" .Values.config | empty | ternary "http" "https" }}
{{- end }}

{{/* The ports of all receivers that have an endpoint. */}}
{{- define "tempo.receiverPorts" -}}
{{- range $name, $receiver := (include "tempo.config" . | fromYaml).distributor.receivers }}
{{- range $protocol, $listener := dig "protocols" (dict "http" $receiver) ($receiver | default dict) }}
{{- with regexFind ":[0-9]+$" (dig "endpoint" "" ($listener | default dict)) }}
- name: {{ regexReplaceAll "[^a-z0-9]+" (printf "%s-%s" $name $protocol | lower) "-" }}
  port: {{ trimPrefix ":" . }}
  protocol: {{ has $protocol (list "thrift_compact" "thrift_binary") | ternary "UDP" "TCP" }}
  {{- if eq $protocol "grpc" }}
  appProtocol: grpc
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
