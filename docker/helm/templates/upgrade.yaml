{{- /* Refuses upgrades that would strand spans or fail halfway. Helm renders this before it changes anything. */}}
{{- $installed := include "tempo.installed" . | fromJson }}
{{- $backend := (include "tempo.config" . | fromYaml).storage.trace.backend }}
{{- $name := .Release.Name }}
{{- $kubectl := printf "kubectl -n %s" .Release.Namespace }}

{{- /* The workloads tell what is installed. An upgrade that failed halfway has already changed the release's ConfigMap. */}}
{{- $recorded := dig "config" "data" dict $installed }}
{{- $configs := list }}
{{- range dig "mounted" list $installed }}
  {{- $configs = append $configs (eq (get .data "tempo.yaml") (get $recorded "tempo.yaml") | ternary $recorded .data) }}
{{- end }}
{{- $configs = $configs | default (list $recorded | compact) }}
{{- $current := get (first $configs | default dict) "tempo.yaml" | fromYaml }}

{{- /* The volumes of the StatefulSet and of the new values. Kubernetes refuses to change anything about them. */}}
{{- $workload := dig "workload" dict $installed }}
{{- $claim := dig "spec" (dict) (dig "spec" "volumeClaimTemplates" list $workload | first | default dict) }}
{{- $size := dig "resources" "requests" "storage" 0 $claim }}
{{- $class := dig "storageClassName" "" $claim }}
{{- $wanted := .Values.persistence }}
{{- $changes := list }}
{{- $replace := list }}
{{- if and $workload (ne .Values.mode "components") }}
  {{- if ne (not $claim) (not $wanted.enabled) }}
    {{- $changes = append $changes (printf "persistence.enabled to %v" $wanted.enabled) }}
  {{- else if $claim }}
    {{- $growth := sub (include "tempo.bytes" $wanted.size) (include "tempo.bytes" $size) }}
    {{- if $growth }}
      {{- $changes = append $changes (printf "persistence.size from %v to %v" $size $wanted.size) }}
    {{- end }}
    {{- if gt $growth 0 }}
      {{- $replace = append $replace (printf `%s patch pvc data-%s-all-0 -p '{"spec":{"resources":{"requests":{"storage":"%v"}}}}', and likewise for further pods` $kubectl $name $wanted.size) }}
    {{- end }}
    {{- if ne $class ($wanted.storageClass | default "") }}
      {{- $changes = append $changes (printf "persistence.storageClass from %q to %q" $class ($wanted.storageClass | default "")) }}
    {{- end }}
  {{- end }}
  {{- if $changes }}
    {{- $replace = append $replace (printf "%s delete statefulset %s-all --cascade=orphan" $kubectl $name) }}
  {{- end }}
{{- end }}

{{- /* What must be saved from a pod without a claim before a step stops it. */}}
{{- $save := list }}
{{- $local := eq (dig "storage" "trace" "backend" "" $current) "local" }}
{{- if and $workload (not $claim) (ne (dig "peers" "log" "" $current) "bucket") }}
  {{- $save = append $save "stop the senders, and wait 2 minutes (15 with over 20 tenants) until the recent spans are in blocks: the pod has no volume" }}
  {{- if $local }}
    {{- $save = append $save (printf "%s cp %s-all-0:/var/tempo/blocks blocks, since they are deleted with the pod" $kubectl $name) }}
  {{- end }}
{{- end }}

{{- range $data := $configs }}
  {{- $config := get $data "tempo.yaml" | fromYaml }}
  {{- $mode := dig "peers" "enabled" false $config | ternary "peers" "single" }}
  {{- if dig "querier" "frontend_worker" "frontend_address" "" $config }}
    {{- $mode = "components" }}
  {{- end }}
  {{- $mode = $data.mode | default $mode }}
  {{- $from := printf "%s/%s" $mode $config.storage.trace.backend }}
  {{- $to := printf "%s/%s" $.Values.mode $backend }}
  {{- if and (ne $from $to) (ne (toString $.Values.confirmChange) $to) }}
    {{- $steps := list (printf "this upgrade changes %s to %s, which would leave spans behind. If you did not mean that, pass your values again with -f. Otherwise:" $from $to) }}
    {{- if eq $mode "components" }}
      {{- $steps = append $steps (printf "%s scale deployment %s-distributor --replicas=0" $kubectl $name) }}
      {{- $steps = append $steps "wait until tempo_ingest_group_partition_lag of the block-builders is 0" }}
    {{- else if $workload }}
      {{- $steps = append (concat $steps $save) (printf "%s scale statefulset %s-all --replicas=0, and wait until its pods have stored their spans and ended" $kubectl $name) }}
    {{- else }}
      {{- $steps = append $steps (printf "%s delete pod -l app.kubernetes.io/instance=%s,workload=all, if the deleted StatefulSet has left any" $kubectl $name) }}
    {{- end }}
    {{- if ne $config.storage.trace.backend $backend }}
      {{- $steps = append $steps "copy the blocks to the new store (on a volume they are in /var/tempo/blocks; see docs/backup.md)" }}
    {{- end }}
    {{- fail (append (concat $steps $replace) (printf "upgrade with --set confirmChange=%s" $to) | join "\n- ") }}
  {{- end }}
{{- end }}

{{- if $changes }}
  {{- $steps := list (printf "a StatefulSet cannot change %s. If you did not mean that, pass your values again with -f. Otherwise replace it:" (join ", or " $changes)) }}
  {{- $running := gt (dig "spec" "replicas" 0 $workload | int) 0 }}
  {{- $steps = concat $steps (ternary $save list $running) $replace }}
  {{- if or $claim (not $running) }}
    {{- $steps = append $steps "repeat this upgrade" }}
  {{- else }}
    {{- /* The StatefulSet would try to add the claim to a running pod, and never get to replacing it. */}}
    {{- $steps = append $steps "repeat this upgrade, without --wait or --atomic" }}
    {{- $steps = append $steps (printf "%s delete pod %s-all-0, wait until it is ready again, and likewise for further pods in ascending order" $kubectl $name) }}
  {{- end }}
  {{- if and $local (eq $backend "local") (not $claim) }}
    {{- $steps = append $steps "restore the blocks to the new volume (see docs/backup.md)" }}
  {{- else if and $local (eq $backend "local") (not $wanted.enabled) }}
    {{- $steps = append $steps "keep the claim: it has all blocks, which the new pod does not read" }}
  {{- else if $claim }}
    {{- $steps = append $steps "keep the claims, which may have spans that are in no bucket; they neither shrink nor change their class" }}
  {{- end }}
  {{- fail (join "\n- " $steps) }}
{{- end }}

{{- /* A live-store that stops keeps its partitions for session_timeout, so another zone must serve them meanwhile. */}}
{{- if and (eq .Values.mode "components") (not (dig "live_store" "remove_owner_on_shutdown" true $current)) }}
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
