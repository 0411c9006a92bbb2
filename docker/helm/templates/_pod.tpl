{{/* What the workloads and the jobs that verify the configuration share. Unless noted, each takes the root context and the pod's values. */}}

{{- define "tempo.podSpec" -}}
{{- $root := first . }}
{{- $pod := last . -}}
imagePullSecrets: {{ toJson $root.Values.image.pullSecrets }}
enableServiceLinks: false
{{- /* An upgrade from 0.5 with --reuse-values lacks the value. */}}
{{- $former := dict "runAsNonRoot" true "fsGroup" 10001 "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
securityContext: {{ $root.Values.podSecurityContext | default $former | toJson }}
nodeSelector: {{ toJson $pod.nodeSelector }}
tolerations: {{ toJson $pod.tolerations }}
{{- end }}

{{/* The arguments of a workload's server, as a list in YAML. Takes the workload's name. */}}
{{- define "tempo.args" -}}
- -target={{ regexReplaceAll "-zone-.*" . "" }}
- -config.file=/etc/tempo/tempo.yaml
- -config.expand-env
{{- if hasPrefix "live-store" . }}
- -live-store.instance-availability-zone={{ trimPrefix "live-store-" . }}
{{- end }}
{{- end }}

{{- define "tempo.container" -}}
{{- $root := first . -}}
image: "{{ $root.Values.image.repository }}:{{ $root.Values.image.tag | default $root.Chart.AppVersion }}"
env:
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  {{- range (last .).env }}
  - {{ toJson . }}
  {{- end }}
envFrom: {{ toJson $root.Values.envFrom }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: config, mountPath: /etc/tempo, readOnly: true}
  - {name: data, mountPath: /var/tempo}
  # Apart from the data, so that the process starts when that volume is full.
  - {name: tmp, mountPath: /tmp}
  {{- range $i, $secret := $root.Values.secretFiles }}
  - {name: secret-{{ $i }}, mountPath: /etc/secrets/{{ $secret }}, readOnly: true}
  {{- end }}
  {{- range $i, $map := $root.Values.configMapFiles }}
  - {name: files-{{ $i }}, mountPath: /etc/config/{{ $map }}, readOnly: true}
  {{- end }}
{{- end }}

{{/* All volumes but config and data. Takes the root context. */}}
{{- define "tempo.volumes" -}}
- {name: tmp, emptyDir: {}}
{{- range $i, $secret := .Values.secretFiles }}
- {name: secret-{{ $i }}, secret: {secretName: {{ $secret }}}}
{{- end }}
{{- range $i, $map := .Values.configMapFiles }}
- {name: files-{{ $i }}, configMap: {name: {{ $map }}}}
{{- end }}
{{- end }}
