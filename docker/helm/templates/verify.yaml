{{- /* Before an upgrade, checks the configuration for each workload that has pods. A target checks only what it uses. */}}
{{- if .Values.verifyConfig }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}-verify
  labels: {{- include "tempo.labels" $ | nindent 4 }}
  annotations: {{ merge (dict "helm.sh/hook-weight" "-1") $hook | toJson }}
data:
  tempo.yaml: |
    {{- include "tempo.config" . | nindent 4 }}
{{- range $name, $pod := include "tempo.workloads" . | fromJson }}
{{- if or $pod.autoscaled (gt (int $pod.replicas) 0) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-verify{{ if ne $name "all" }}-{{ $name }}{{ end }}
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
          args: {{- include "tempo.args" $name | nindent 12 }}
            - -config.verify
          {{- include "tempo.container" (list $ $pod) | nindent 10 }}
          resources:
            requests: {cpu: {{ min 100 (include "tempo.millicpus" ($pod.cpuLimit | default 1)) }}m, memory: 512Mi}
            limits: {memory: 512Mi{{ with $pod.cpuLimit }}, cpu: {{ quote . }}{{ end }}}
      volumes:
        - {name: config, configMap: {name: {{ $.Release.Name }}-verify}}
        - {name: data, emptyDir: {}}
        {{- include "tempo.volumes" $ | nindent 8 }}
{{- end }}
{{- end }}
{{- end }}
