{{- include "arc-monitor.refuse" . -}}
{{- $port := include "arc-monitor.port" . -}}
{{- $metricsPort := include "arc-monitor.metricsPort" . -}}
{{- $webhookPort := include "arc-monitor.webhookPort" . -}}
{{- $disk := .Values.persistence.enabled -}}
{{- $moves := and .Values.moveStoreFrom (ne .Values.moveStoreFrom "nothing") -}}
apiVersion: apps/v1
kind: {{ $disk | ternary "StatefulSet" "Deployment" }}
metadata:
  name: {{ include "arc-monitor.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "arc-monitor.labels" . | nindent 4 }}
  {{- with .Values.workloadAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ .Values.replicas }}
  {{- if not (kindIs "invalid" .Values.revisionHistoryLimit) }}
  revisionHistoryLimit: {{ .Values.revisionHistoryLimit }}
  {{- end }}
  {{- if $disk }}
  serviceName: {{ include "arc-monitor.fullname" . }}
  podManagementPolicy: Parallel
  {{- else if $moves }}
  # Stop the old daemon first, so that the state doesn't change while it is copied.
  strategy: {type: Recreate}
  {{- else }}
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  {{- end }}
  selector:
    matchLabels:
      {{- include "arc-monitor.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "arc-monitor.merged" (list .Values.commonLabels .Values.podLabels (include "arc-monitor.selectorLabels" . | fromYaml)) | nindent 8 }}
      annotations:
        {{- $annotations := dict "kubectl.kubernetes.io/default-container" "arc-monitor" }}
        {{- if and .Values.restartOnConfigChange (not .Values.existingConfigMap) }}
        {{- $_ := set $annotations "checksum/config" (include "arc-monitor.configFile" . | sha256sum) }}
        {{- end }}
        {{- include "arc-monitor.merged" (list $annotations .Values.podAnnotations) | nindent 8 }}
    spec:
      {{- include "arc-monitor.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- if or .Values.initContainers $moves }}
      initContainers:
        {{- with .Values.initContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if $moves }}
        - name: move-store
          args: [store, copy, {{ .Values.moveStoreFrom | quote }}, {{ include "arc-monitor.storeName" (include "arc-monitor.section" (list . "store") | fromYaml) | quote }}, --in-cluster, --once, --wait, 10m]
          {{- include "arc-monitor.container" . | nindent 10 }}
        {{- end }}
      {{- end }}
      containers:
        - name: arc-monitor
          args: [run]
          {{- include "arc-monitor.container" . | nindent 10 }}
          ports:
            - {name: http, containerPort: {{ $port }}, protocol: TCP}
            {{- if $metricsPort }}
            - {name: metrics, containerPort: {{ $metricsPort }}, protocol: TCP}
            {{- end }}
            {{- if $webhookPort }}
            - {name: webhook, containerPort: {{ $webhookPort }}, protocol: TCP}
            {{- end }}
          {{- range $probe, $path := dict "startup" "/healthz" "liveness" "/healthz" "readiness" "/readyz" }}
          {{ $probe }}Probe:
            httpGet: {path: {{ $path }}, port: {{ empty $metricsPort | ternary "http" "metrics" }}, scheme: {{ include "arc-monitor.scheme" $ }}}
            {{- toYaml (get $.Values.probes $probe) | nindent 12 }}
          {{- end }}
        {{- with .Values.extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        {{- include "arc-monitor.volumes" . | nindent 8 }}
        {{- if and $disk .Values.persistence.existingClaim }}
        - name: data
          persistentVolumeClaim: {claimName: {{ .Values.persistence.existingClaim }}}
        {{- else if not $disk }}
        - name: data
          emptyDir: {}
        {{- end }}
      {{- if .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- toYaml .Values.topologySpreadConstraints | nindent 8 }}
      {{- else if gt (int .Values.replicas) 1 }}
      topologySpreadConstraints:
        {{- range $key := list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ $key }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "arc-monitor.selectorLabels" $ | nindent 14 }}
        {{- end }}
      {{- end }}
  {{- if and $disk (not .Values.persistence.existingClaim) }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          {{- include "arc-monitor.selectorLabels" . | nindent 10 }}
        {{- with .Values.persistence.annotations }}
        annotations:
          {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes: {{ toJson .Values.persistence.accessModes }}
        {{- with .Values.persistence.storageClassName }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
  {{- end }}
