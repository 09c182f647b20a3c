# Values of the arc-monitor chart. Every key is here with what it is unless you write another; docs/deploy.md tells the
# story. 'config' is arc-monitor's own configuration, key by key as in config.example.yaml.

# How many daemons. Each polls and judges; one leads and acts. More than one needs its state in Kubernetes, which is
# what it is unless config.store names a SQLite file.
replicas: 1

# Nothing is published yet: build the image, push it to a registry of yours, and name it here (docs/deploy.md).
image:
  repository: ghcr.io/arc-monitor/arc-monitor
  # Unless written: the chart's appVersion.
  tag: ""
  # sha256:...; stands before the tag. The one way to run exactly what you have verified.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

nameOverride: ""
fullnameOverride: ""

# arc-monitor's configuration: config.example.yaml explains every key. Secrets are named by file, never written here.
# Without 'store' the chart keeps the state in this namespace: a Lease and ConfigMaps.
config:
  github: {}
  clusters: {}
  pools: {}
  log:
    format: json
  web:
    listen: 0.0.0.0:9630

# Or a ConfigMap of your own with the key config.yaml. The chart can't read it: write into 'config' above too what it has of
# 'store', 'web', 'webhook' and 'clusters', for ports, probes and rights follow from those, and Grafana's URL.
existingConfigMap: ""

# Whether a changed configuration starts the pods anew. Turned off, the file changes in place, and the daemon reads it again.
restartOnConfigChange: true

# Names of Secrets that are there already. Each key of each becomes a file:
# /etc/arc-monitor/secrets/SECRET/KEY, for tokens, App keys, webhook secrets, URLs; and
# /etc/arc-monitor/kubeconfigs/SECRET/KEY, for the clusters that are watched.
# A Secret that changes is read again without a restart.
existingSecrets: []
kubeconfigSecrets: []

# A disk for each replica: for config.store.sqlite, and for the flight recording, which takes up to
# config.recording.max_size (1 GiB unless written).
persistence:
  enabled: false
  size: 2Gi
  storageClassName: ""
  accessModes: [ReadWriteOnce]
  annotations: {}

serviceAccount:
  create: true
  # Unless written: the release's full name.
  name: ""
  # For workload identity: eks.amazonaws.com/role-arn, iam.gke.io/gcp-service-account, azure.workload.identity/client-id.
  annotations: {}

rbac:
  # The role for the state in this namespace, when it is kept there.
  create: true
  # A role for people who give commands with kubeconfigs of their own; bind it yourself.
  operatorRole: false
  # Read-only rights to ARC in this cluster too, for a cluster with 'in_cluster: true'. Mind that a daemon dies with the
  # region that it runs in.
  watchThisCluster: false

service:
  type: ClusterIP
  annotations: {}

ingress:
  enabled: false
  className: ""
  annotations: {}
  hosts: []
  #  - {host: arc-monitor.example, path: /}
  tls: []

# Needs the Prometheus operator.
serviceMonitor:
  enabled: false
  labels: {}
  interval: 15s
  scrapeTimeout: 10s
  # More keys of the endpoint, such as authorization (config.web.token_file), tlsConfig (config.web.tls), relabelings.
  endpoint: {}
# Its alerts link to the dashboards on the Grafana that config.alertmanager.grafana_url names.
prometheusRule:
  enabled: false
  labels: {}

# ConfigMaps that Grafana's sidecar picks up by their label.
dashboards:
  enabled: false
  labels:
    grafana_dashboard: "1"
  annotations: {}

networkPolicy:
  enabled: false
  # Who may reach the port of pages and metrics, and that of webhooks; empty for everybody.
  from: []
  webhookFrom: []
  # What the daemon reaches: name servers, and these ports anywhere (GitHub, the clusters' API servers).
  egressPorts: [443, 6443]
  # Further rules, such as Alertmanager's.
  extraEgress: []

# With two replicas or more.
podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# Unless written: spread over zones and nodes, where there are several replicas.
topologySpreadConstraints: []
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# For some tens of clusters; docs/benchmarks.md says what up to 1,000 of them take.
resources:
  requests: {cpu: 100m, memory: 192Mi}
  limits: {memory: 512Mi}

# The daemon leaves at the next step's end.
terminationGracePeriodSeconds: 60

# Over HTTPS where config.web.tls has a certificate.
probes:
  startup: {periodSeconds: 2, failureThreshold: 30}
  liveness: {periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
  readiness: {periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 3}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

podAnnotations: {}
podLabels: {}
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
# Such as one that brings the plugin that a kubeconfig's 'exec' names.
initContainers: []
extraContainers: []
# Any other manifests, as templates.
extraObjects: []
