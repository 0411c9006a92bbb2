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
{{- $workload := lookup "apps/v1" "StatefulSet" $namespace (printf "%s-all" $name) }}
{{- $mounted := list }}
{{- range list $workload (lookup "apps/v1" "Deployment" $namespace (printf "%s-distributor" $name)) }}
  {{- range dig "spec" "template" "spec" "volumes" list . }}
    {{- if eq .name "config" }}
      {{- $mounted = append $mounted (lookup "v1" "ConfigMap" $namespace .configMap.name) | compact }}
    {{- end }}
  {{- end }}
{{- end }}
{{- dict
    "zones" $zones
    "mounted" $mounted
    "config" (lookup "v1" "ConfigMap" $namespace $name)
    "workload" $workload
    "claim" (lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s-all-0" $name))
  | toJson }}
{{- end }}

{{/* All ConfigMaps of the namespace, as JSON. */}}
{{- define "tempo.installedConfigMaps" -}}
{{- dig "items" list (lookup "v1" "ConfigMap" .Release.Namespace "") | toJson }}
{{- end }}
