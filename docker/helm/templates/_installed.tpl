{{/* The objects of the running release, as JSON. They are empty under helm template, which has no cluster. */}}
{{- define "tempo.installed" -}}
{{- $name := .Release.Name }}
{{- $namespace := .Release.Namespace }}
{{- $zones := dict }}
{{- range $workload, $_ := .Values.components }}
  {{- if hasPrefix "live-store" $workload }}
    {{- $_ := set $zones $workload (lookup "apps/v1" "StatefulSet" $namespace (printf "%s-%s" $name $workload)) }}
  {{- end }}
{{- end }}
{{- dict
    "zones" $zones
    "config" (lookup "v1" "ConfigMap" $namespace $name)
    "workload" (lookup "apps/v1" "StatefulSet" $namespace (printf "%s-all" $name))
    "claim" (lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s-all-0" $name))
  | toJson }}
{{- end }}
