{{- if and .Values.podDisruptionBudget.enabled (gt (int .Values.replicas) 1) }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "arc-monitor.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "arc-monitor.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ .Values.podDisruptionBudget.maxUnavailable }}
  # If the shared store is unwritable, no replica is ready. That must not block node drains.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "arc-monitor.selectorLabels" . | nindent 6 }}
{{- end }}
