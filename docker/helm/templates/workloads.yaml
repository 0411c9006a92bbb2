{{- $heldZones := list }}
{{- range include "tempo.zones" . | fromJsonArray }}
  {{- if (mergeOverwrite (deepCopy $.Values.defaults) (get $.Values.components .)).hold }}
    {{- $heldZones = append $heldZones . }}
  {{- end }}
{{- end }}
{{- $targets := list }}
{{- range $name, $pod := include "tempo.workloads" . | fromJson }}
{{- $target := regexReplaceAll "-zone-.*" $name "" }}
{{- $targets = append $targets $target }}
{{- $ofTarget := include "tempo.selector" (list $ $target) | fromYaml }}
{{- $labels := merge (dict "workload" $name) $ofTarget }}
{{- /* Members of Kafka's consumer groups need stable names. */}}
{{- $stateful := has $target (list "all" "live-store" "block-builder" "metrics-generator") }}
{{- if and $stateful (gt (len (printf "%s-%s" $.Release.Name $name)) 52) }}
  {{- fail (printf "the release name is too long: StatefulSet %s-%s would get no pods, the limit is 52 characters" $.Release.Name $name) }}
{{- end }}
{{- if and $pod.autoscaled (eq $.Values.mode "single") }}
  {{- fail "mode single has one pod and cannot be autoscaled: use mode peers" }}
{{- end }}
{{- if and $pod.autoscaled (eq $target "live-store") (not (dig "live_store" "remove_owner_on_shutdown" true (include "tempo.config" $ | fromYaml))) }}
  {{- fail (printf "%s cannot be autoscaled: a removed live-store keeps its partitions for minutes, which hides recent spans if the other zone shrinks too. Set components.%s.autoscaled to false and change its replicas, or set config.live_store.remove_owner_on_shutdown to true" $name $name) }}
{{- end }}
{{- $cpu := $pod.cpu | default (eq $target "all" | ternary "1" "250m") }}
{{- if and $pod.cpuLimit (gt (include "tempo.millicpus" $cpu | int) (include "tempo.millicpus" $pod.cpuLimit | int)) }}
  {{- fail (printf "the workload %q has cpu %v, which is more than its cpuLimit %v: lower cpu, or raise cpuLimit" $name $cpu $pod.cpuLimit) }}
{{- end }}
{{- $memory := $pod.memory | default (eq $target "all" | ternary "2Gi" "1Gi") }}
{{- $scratch := $pod.ephemeralStorage }}
{{- if eq (toString $scratch) "" }}
  {{- $scratch = eq $target "all" | ternary "4Gi" "1Gi" }}
{{- end }}
{{- $persistent := and (eq $target "all") $.Values.persistence.enabled }}
---
apiVersion: apps/v1
kind: {{ ternary "StatefulSet" "Deployment" $stateful }}
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  labels: {{- include "tempo.labels" $ | nindent 4 }}
spec:
  {{- if not $pod.autoscaled }}
  replicas: {{ $pod.replicas }}
  {{- end }}
  selector:
    matchLabels: {{ toJson $labels }}
  {{- if $stateful }}
  serviceName: {{ $.Release.Name }}-{{ $target }}
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      {{- /* Pods below this ordinal are not replaced, however many an autoscaler has added. */}}
      partition: {{ ternary 10000 0 $pod.hold }}
      {{- if and (eq $target "live-store") (without $heldZones $name) }}
      {{- /* The whole zone restarts together, since a zone that is held serves queries meanwhile. */}}
      maxUnavailable: 100%
      {{- end }}
  {{- else }}
  paused: {{ $pod.hold }}
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  {{- end }}
  template:
    metadata:
      labels: {{ merge (dict) $labels ($pod.podLabels | default dict) | toJson }}
      annotations: {{ toJson $pod.podAnnotations }}
    spec:
      serviceAccountName: {{ $.Release.Name }}
      terminationGracePeriodSeconds: 100
      {{- include "tempo.podSpec" (list $ $pod) | nindent 6 }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  matchLabels: {{ toJson $ofTarget }}
                  {{- if eq $target "live-store" }}
                  matchExpressions: [{key: workload, operator: NotIn, values: [{{ $name }}]}]
                  {{- end }}
            {{- end }}
      containers:
        - name: tempo
          {{- include "tempo.container" (list $ $pod) | nindent 10 }}
          args: {{- include "tempo.args" $name | nindent 12 }}
          ports:
            - {name: http, containerPort: 3200}
            - {name: grpc, containerPort: 9095}
            {{- if has $target (list "all" "distributor") }}
            - {name: otlp-grpc, containerPort: 4317}
            - {name: otlp-http, containerPort: 4318}
            {{- end }}
          {{- $scheme := include "tempo.scheme" $ | upper }}
          readinessProbe:
            httpGet: {path: /ready, port: http, scheme: {{ $scheme }}}
            {{- if eq $target "live-store" }}
            {{- /* Once the pod is ready, the other zone may be evicted. The cluster's DNS serves the pod's old address for up to 30 seconds. */}}
            initialDelaySeconds: 40
            {{- end }}
            periodSeconds: 5
            timeoutSeconds: 5
          # Not /ready: a restart does not bring Kafka or the bucket back.
          startupProbe:
            httpGet: {path: /status/version, port: http, scheme: {{ $scheme }}}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /status/version, port: http, scheme: {{ $scheme }}}
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            requests: {cpu: {{ quote $cpu }}, memory: {{ $memory }}, ephemeral-storage: {{ $scratch | default 0 }}}
            limits: {memory: {{ $memory }}{{ with $pod.cpuLimit }}, cpu: {{ quote . }}{{ end }}}
      volumes:
        - {name: config, configMap: {name: {{ include "tempo.configName" $ }}}}
        {{- include "tempo.volumes" $ | nindent 8 }}
  {{- if not $persistent }}
        - {name: data, emptyDir: {}}
  {{- else }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ $.Values.persistence.size }}}}
        {{- with $.Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
  {{- end }}
{{- end }}

{{- range uniq $targets }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ . }}
  labels: {{- include "tempo.labels" $ | nindent 4 }}
spec:
  clusterIP: None
  # A query-frontend is ready only once a querier has found it.
  publishNotReadyAddresses: true
  selector: {{- include "tempo.selector" (list $ .) | nindent 4 }}
  # A service mesh would otherwise answer the pings that tell whether a component is still there.
  ports: [{name: grpc, port: 9095, appProtocol: tcp}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $.Release.Name }}-{{ . }}
  labels: {{- include "tempo.labels" $ | nindent 4 }}
spec:
  # For live-stores: one of both zones together.
  maxUnavailable: 1
  {{- /* Without Kafka, all live-stores are unready. They still serve queries, but could not replay after an eviction. */}}
  unhealthyPodEvictionPolicy: {{ eq . "live-store" | ternary "IfHealthyBudget" "AlwaysAllow" }}
  selector:
    matchLabels: {{- include "tempo.selector" (list $ .) | nindent 6 }}
{{- end }}
