{{- $store := get (include "arc-monitor.section" (list . "store") | fromYaml) "kubernetes" | default (dict "namespace" .Release.Namespace) }}
{{- $moved := hasPrefix "kubernetes:" (default "" .Values.moveStoreFrom) }}
{{- if and .Values.rbac.create (or $moved (eq (include "arc-monitor.stateHere" .) "true")) }}
# Access to arc-monitor's state. These are the only objects that it writes.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "arc-monitor.fullname" . }}-state
  namespace: {{ $store.namespace }}
  labels:
    {{- include "arc-monitor.labels" . | nindent 4 }}
rules:
  {{- .Files.Get "files/state-rules.yaml" | trim | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "arc-monitor.fullname" . }}-state
  namespace: {{ $store.namespace }}
  labels:
    {{- include "arc-monitor.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "arc-monitor.fullname" . }}-state
subjects:
  - kind: ServiceAccount
    name: {{ include "arc-monitor.serviceAccountName" . }}
    namespace: {{ .Release.Namespace }}
{{- if .Values.rbac.operatorRole }}
---
# For operators who run commands. They can read the state and submit requests to the leader.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "arc-monitor.fullname" . }}-operator
  namespace: {{ $store.namespace }}
  labels:
    {{- include "arc-monitor.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ default "arc-monitor" $store.name }}-requests]
    verbs: [update]
{{- end }}
{{- end }}
{{- if and .Values.rbac.create (eq (include "arc-monitor.watchesHere" .) "true") }}
---
# Read-only access to ARC in this cluster.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "arc-monitor.fullname" . }}-{{ .Release.Namespace }}-watch
  labels:
    {{- include "arc-monitor.labels" . | nindent 4 }}
rules:
  {{- .Files.Get "files/watched-cluster-rules.yaml" | trim | nindent 2 }}
  {{- if include "arc-monitor.readsListenerMetrics" . }}
  - apiGroups: [""]
    resources: [pods/proxy]
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "arc-monitor.fullname" . }}-{{ .Release.Namespace }}-watch
  labels:
    {{- include "arc-monitor.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "arc-monitor.fullname" . }}-{{ .Release.Namespace }}-watch
subjects:
  - kind: ServiceAccount
    name: {{ include "arc-monitor.serviceAccountName" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
