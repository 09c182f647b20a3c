# 'helm test' runs 'arc-monitor check' with the daemon's configuration and credentials, and fails if a check fails.
# Unknown results (exit status 8) are only logged, because some, such as a fine-grained token's permissions, can't be checked.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "arc-monitor.fullname" . }}-check
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "arc-monitor.labelsWith" (list . (include "arc-monitor.merged" (list .Values.podLabels (dict "app.kubernetes.io/component" "check")) | fromYaml)) | nindent 4 }}
  annotations:
    helm.sh/hook: test
    # Keep the pod until the next test, because Helm 3 applies this policy before it reads the log for '--logs'.
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  {{- include "arc-monitor.pod" . | nindent 2 }}
  {{- with .Values.initContainers }}
  initContainers:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - name: check
      command: [sh, -c, "arc-monitor check || [ $? -eq 8 ]"]
      {{- include "arc-monitor.container" . | nindent 6 }}
  volumes:
    {{- include "arc-monitor.volumes" . | nindent 4 }}
    - name: data
      emptyDir: {}
