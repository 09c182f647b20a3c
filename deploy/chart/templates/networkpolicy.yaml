{{- if .Values.networkPolicy.enabled }}
{{- $webhookPort := include "arc-monitor.webhookPort" . -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "arc-monitor.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "arc-monitor.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "arc-monitor.releaseLabels" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - {port: http, protocol: TCP}
        {{- if include "arc-monitor.metricsPort" . }}
        - {port: metrics, protocol: TCP}
        {{- end }}
      {{- with .Values.networkPolicy.from }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if $webhookPort }}
    - ports:
        - {port: webhook, protocol: TCP}
      {{- with .Values.networkPolicy.webhookFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
  egress:
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    {{- with .Values.networkPolicy.egressPorts }}
    - ports:
        {{- range . }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- end }}
    {{- with .Values.networkPolicy.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
