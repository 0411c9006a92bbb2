{{/* The objects of the running release, as JSON. They are empty under helm template, which has no cluster. */}}
{{- define "tempo.installed" -}}
{{- $name := .Release.Name }}
{{- $namespace := .Release.Namespace }}
{{- $zones := dict }}
{{- /* All that run, since the new values may no longer name a zone. */}}
{{- range dig "items" list (lookup "apps/v1" "StatefulSet" $namespace "") }}
  {{- $labels := dig "spec" "selector" "matchLabels" dict . }}
  {{- if and (eq (get $labels "app.kubernetes.io/instance") $name) (eq (get $labels "app.kubernetes.io/component") "live-store") }}
    {{- $_ := set $zones (get $labels "workload") . }}
  {{- end }}
{{- end }}
{{- dict
    "zones" $zones
    "config" (lookup "v1" "ConfigMap" $namespace $name)
    "workload" (lookup "apps/v1" "StatefulSet" $namespace (printf "%s-all" $name))
    "claim" (lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s-all-0" $name))
  | toJson }}
{{- end }}
