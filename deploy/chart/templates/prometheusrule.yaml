{{- if .Values.prometheusRule.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "arc-monitor.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "arc-monitor.labelsWith" (list . .Values.prometheusRule.labels) | nindent 4 }}
spec:
  {{- include "arc-monitor.withRunbooks" (list . "files/rules.yaml") | replace "dashboard: /d/" (printf "dashboard: %s/d/" (include "arc-monitor.grafanaUrl" .)) | nindent 2 }}
{{- end }}
