{{- if not .Values.existingConfigMap }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "arc-monitor.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "arc-monitor.labels" . | nindent 4 }}
  annotations:
    arc-monitor/access: {{ include "arc-monitor.access" . }}
data:
  config.yaml: |
    {{- include "arc-monitor.configFile" . | nindent 4 }}
{{- end }}
