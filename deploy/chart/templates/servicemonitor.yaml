{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "arc-monitor.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "arc-monitor.labelsWith" (list . .Values.serviceMonitor.labels) | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "arc-monitor.releaseLabels" . | nindent 6 }}
  endpoints:
    {{- $port := ternary "metrics" "http" (not (empty (include "arc-monitor.metricsPort" .))) }}
    {{- $own := dict "port" $port "path" "/metrics" "scheme" (include "arc-monitor.scheme" . | lower) "honorLabels" true }}
    {{- $pace := dict "interval" .Values.serviceMonitor.interval "scrapeTimeout" .Values.serviceMonitor.scrapeTimeout }}
    {{- $endpoint := include "arc-monitor.merged" (list $own $pace .Values.serviceMonitor.endpoint) | fromYaml }}
    {{- $labels := default (dict) (include "arc-monitor.section" (list . "alertmanager") | fromYaml).labels }}
    {{- with $labels.installation }}
    {{- $relabeling := dict "targetLabel" "installation" "replacement" (toString .) }}
    {{- $_ := set $endpoint "relabelings" (append (default (list) $endpoint.relabelings) $relabeling) }}
    {{- end }}
    - {{- toYaml $endpoint | nindent 6 }}
{{- end }}
