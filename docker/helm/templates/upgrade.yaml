{{- /* Refuses upgrades that would strand spans or fail halfway. */}}
{{- $installed := include "tempo.installed" . | fromJson }}
{{- $backend := (include "tempo.config" . | fromYaml).storage.trace.backend }}
{{- $name := .Release.Name }}
{{- $kubectl := printf "kubectl -n %s" .Release.Namespace }}
{{- with dig "config" "data" "tempo.yaml" "" $installed | fromYaml }}
  {{- $mode := dig "peers" "enabled" false . | ternary "peers" "single" }}
  {{- if dig "querier" "frontend_worker" "frontend_address" "" . }}
    {{- $mode = "components" }}
  {{- end }}
  {{- $mode = dig "config" "data" "mode" $mode $installed }}
  {{- $from := printf "%s/%s" $mode .storage.trace.backend }}
  {{- $to := printf "%s/%s" $.Values.mode $backend }}
  {{- if and (ne $from $to) (ne (toString $.Values.confirmChange) $to) }}
    {{- $steps := list (printf "this upgrade changes %s to %s, which would leave spans behind. If you did not mean that, pass your values again with -f. Otherwise:" $from $to) }}
    {{- if eq $mode "components" }}
      {{- $steps = append $steps (printf "%s scale deployment %s-distributor --replicas=0" $kubectl $name) }}
      {{- $steps = append $steps "wait until tempo_ingest_group_partition_lag of the block-builders is 0" }}
    {{- else }}
      {{- $steps = append $steps (printf "%s scale statefulset %s-all --replicas=0, and wait until its pods have stored their spans and ended" $kubectl $name) }}
    {{- end }}
    {{- if ne .storage.trace.backend $backend }}
      {{- $steps = append $steps "copy the blocks to the new store (on a volume they are in /var/tempo/blocks; see docs/backup.md)" }}
    {{- end }}
    {{- fail (append $steps (printf "upgrade with --set confirmChange=%s" $to) | join "\n- ") }}
  {{- end }}
{{- end }}
{{- /* A live-store that stops keeps its partitions for session_timeout, so another zone must serve them meanwhile. */}}
{{- if and (eq .Values.mode "components") (not (dig "live_store" "remove_owner_on_shutdown" true (dig "config" "data" "tempo.yaml" "" $installed | fromYaml))) }}
  {{- $running := list }}
  {{- $shrinking := list }}
  {{- range $zone, $workload := dig "zones" dict $installed }}
    {{- $pods := dig "spec" "replicas" 0 $workload | int }}
    {{- $pod := mergeOverwrite (deepCopy $.Values.defaults) (dig $zone (dict "replicas" 0 "autoscaled" false) $.Values.components) }}
    {{- if gt $pods 0 }}
      {{- $running = append $running $zone }}
      {{- if lt (ternary 1 $pod.replicas $pod.autoscaled | int) $pods }}
        {{- $shrinking = append $shrinking $zone }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- if and (gt (len $running) 1) (eq (len $running) (len $shrinking)) }}
    {{- fail (list
        (printf "this upgrade removes live-stores from all zones (%s), which would hide recent spans for minutes. Instead:" (join ", " $shrinking))
        (printf "lower only components.%s.replicas" (first $shrinking))
        "wait until live_store.session_timeout (5 minutes) has passed, and the zone's tempo_ingest_group_partition_lag is low again"
        "lower the replicas of the next zone"
      | join "\n- ") }}
  {{- end }}
{{- end }}
{{- if and .Values.persistence.enabled (ne .Values.mode "components") }}
  {{- $size := .Values.persistence.size }}
  {{- range dig "workload" "spec" "volumeClaimTemplates" list $installed }}
    {{- if ne (include "tempo.bytes" .spec.resources.requests.storage) (include "tempo.bytes" $size) }}
      {{- fail (list
          (printf "a StatefulSet cannot change persistence.size from %v to %v. To grow its volumes:" .spec.resources.requests.storage $size)
          (printf `%s patch pvc data-%s-all-0 -p '{"spec":{"resources":{"requests":{"storage":"%v"}}}}', and likewise for further pods` $kubectl $name $size)
          (printf "%s delete statefulset %s-all --cascade=orphan" $kubectl $name)
          "repeat this upgrade"
        | join "\n- ") }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if .Values.verifyConfig }}
{{- $components := eq .Values.mode "components" }}
{{- $own := ternary .Values.components.querier (get .Values .Values.mode) $components }}
{{- $pod := mergeOverwrite (deepCopy .Values.defaults) ($own | default dict) }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-verify
  labels: {{- include "tempo.labels" $ | nindent 4 }}
  annotations: {{ merge (dict "helm.sh/hook-weight" "-1") $hook | toJson }}
data:
  tempo.yaml: |
    {{- include "tempo.config" . | nindent 4 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-verify
  labels: {{- include "tempo.labels" $ | nindent 4 }}
  annotations: {{ toJson $hook }}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "tempo.podSpec" (list $ $pod) | nindent 6 }}
      containers:
        - name: verify
          args: [-target={{ ternary "querier" "all" $components }}, -config.file=/etc/tempo/tempo.yaml, -config.expand-env, -config.verify]
          {{- include "tempo.container" (list $ $pod) | nindent 10 }}
          resources:
            requests: {cpu: 100m, memory: 512Mi}
            limits: {memory: 512Mi}
      volumes:
        - {name: config, configMap: {name: {{ $name }}-verify}}
        - {name: data, emptyDir: {}}
        {{- include "tempo.volumes" $ | nindent 8 }}
{{- end }}
