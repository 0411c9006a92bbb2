{{- /* Helm 3 refuses a rollback to a ConfigMap that exists but is not in the current revision, so each revision has the earlier ones. */}}
{{- $configs := dict }}
{{- range include "tempo.installedConfigMaps" . | fromJsonArray }}
  {{- $own := eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name }}
  {{- if and $own (regexMatch "^-[0-9a-f]{10}$" (trimPrefix $.Release.Name .metadata.name)) }}
    {{- $_ := set $configs .metadata.name (dig "data" "tempo.yaml" "" .) }}
  {{- end }}
{{- end }}
{{- $_ := set $configs (include "tempo.configName" .) (printf "%s\n" (include "tempo.config" .)) }}
{{- range $name, $config := $configs }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "tempo.labels" $ | nindent 4 }}
  # Pods that are held, or not yet replaced, still mount an earlier one.
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false
    # Argo CD would otherwise report the earlier ones as out of sync.
    argocd.argoproj.io/compare-options: IgnoreExtraneous
data:
  {{- dict "tempo.yaml" $config | toYaml | nindent 2 }}
{{- end }}
---
# What was last applied, for the checks of the next upgrade.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}
  labels: {{- include "tempo.labels" $ | nindent 4 }}
data:
  mode: {{ .Values.mode }}
  tempo.yaml: |
    {{- include "tempo.config" . | nindent 4 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $.Release.Name }}
  labels: {{- include "tempo.labels" $ | nindent 4 }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
automountServiceAccountToken: false
