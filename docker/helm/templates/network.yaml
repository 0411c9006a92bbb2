apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}
  labels: {{- include "tempo.labels" $ | nindent 4 }}
spec:
  selector: {{- include "tempo.selector" (list $ "query-frontend") | nindent 4 }}
  ports: [{name: http, port: 3200}]
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-otlp
  labels: {{- include "tempo.labels" $ | nindent 4 }}
spec:
  selector: {{- include "tempo.selector" (list $ "distributor") | nindent 4 }}
  ports: {{ include "tempo.receiverPorts" $ | fromYamlArray | toJson }}
---
# Only the pods of this release may call other ports, such as 9095.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $.Release.Name }}
  labels: {{- include "tempo.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "tempo.labels" $ | nindent 6 }}
  ingress:
    - ports:
        - {port: 3200}
        {{- range include "tempo.receiverPorts" $ | fromYamlArray }}
        - {port: {{ .port }}, protocol: {{ .protocol }}}
        {{- end }}
    - from:
        - podSelector:
            matchLabels: {{- include "tempo.labels" $ | nindent 14 }}
{{- with .Values.ingress }}
{{- if .host }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $.Release.Name }}
  labels: {{- include "tempo.labels" $ | nindent 4 }}
  annotations: {{ toJson .annotations }}
spec:
  {{- if .className }}
  ingressClassName: {{ .className }}
  {{- end }}
  {{- if .tlsSecret }}
  tls: [{hosts: [{{ quote .host }}], secretName: {{ .tlsSecret }}}]
  {{- end }}
  rules:
    - host: {{ quote .host }}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: {{ $.Release.Name }}, port: {name: http}}}}
{{- end }}
{{- end }}
