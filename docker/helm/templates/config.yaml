apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}
  labels: {{- include "tempo.labels" $ | nindent 4 }}
data:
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
