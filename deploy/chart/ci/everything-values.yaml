# Enables every feature, so that tests render each template and validate it against an API server.
replicas: 3
image: {repository: registry.example/ci/arc-monitor, digest: "sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"}
imagePullSecrets: [{name: registry}]
fullnameOverride: arc-monitor
existingSecrets: [arc-monitor-github, arc-monitor-notify, arc-monitor-web, arc-monitor-tls]
# Named as Cluster API names them. Each has the key 'value'.
kubeconfigSecrets: [eu-west-kubeconfig, us-east-kubeconfig]
persistence: {enabled: true, size: 10Gi, storageClassName: fast, annotations: {backup: "yes"}}
serviceAccount: {annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::123456789012:role/arc-monitor"}}
rbac: {operatorRole: true, watchThisCluster: true}
service: {type: LoadBalancer, annotations: {service.example/internal: "true"}}
ingress:
  enabled: true
  className: nginx
  annotations: {cert-manager.io/cluster-issuer: internal}
  hosts: [{host: arc-monitor.example, path: /}, {host: hooks.example, path: /webhooks, port: webhook}]
  tls: [{hosts: [arc-monitor.example, hooks.example], secretName: arc-monitor-tls}]
serviceMonitor:
  enabled: true
  endpoint:
    authorization: {credentials: {name: arc-monitor-web, key: token}}
    tlsConfig: {ca: {secret: {name: arc-monitor-tls, key: ca.crt}}, serverName: arc-monitor}
    relabelings: [{targetLabel: team, replacement: ci}]
prometheusRule: {enabled: true}
dashboards: {enabled: true, annotations: {grafana_folder: CI}}
networkPolicy:
  enabled: true
  from: [{namespaceSelector: {}}]
  webhookFrom: [{ipBlock: {cidr: 192.30.252.0/22}}]
  extraEgress: [{to: [{namespaceSelector: {}}], ports: [{port: 9093, protocol: TCP}]}]
podDisruptionBudget: {maxUnavailable: "34%"}
topologySpreadConstraints:
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    whenUnsatisfiable: DoNotSchedule
    labelSelector: {matchLabels: {app.kubernetes.io/name: arc-monitor}}
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: In, values: [linux]}]}]
nodeSelector: {kubernetes.io/arch: amd64}
tolerations: [{key: infra, operator: Exists, effect: NoSchedule}]
priorityClassName: system-cluster-critical
podAnnotations: {linkerd.io/inject: disabled}
podLabels: {team: ci}
extraEnv: [{name: TZ, value: UTC}]
extraEnvFrom: [{secretRef: {name: arc-monitor-env, optional: true}}]
extraVolumes: [{name: plugins, emptyDir: {}}]
extraVolumeMounts: [{name: plugins, mountPath: /opt/plugins, readOnly: true}]
initContainers:
  - name: plugins
    image: registry.example/tools/kubelogin:1
    command: [cp, /kubelogin, /opt/plugins/]
    volumeMounts: [{name: plugins, mountPath: /opt/plugins}]
    securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
extraContainers:
  - name: sidecar
    image: registry.example/tools/proxy:1
    securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
extraObjects:
  - apiVersion: v1
    kind: ConfigMap
    metadata: {name: "{{ include \"arc-monitor.fullname\" . }}-extra"}
    data: {where: "{{ .Release.Namespace }}"}
config:
  github:
    acme:
      url: https://github.com/acme
      token_file: /etc/arc-monitor/secrets/arc-monitor-github/github-token
      sentinel_repositories: [web]
  clusters:
    eu-west: {region: eu, kubeconfig: /etc/arc-monitor/kubeconfigs/eu-west-kubeconfig/value}
    us-east: {region: us, kubeconfig: /etc/arc-monitor/kubeconfigs/us-east-kubeconfig/value}
    management: {in_cluster: true}
  pools:
    linux:
      mode: auto
      canary_repositories: [runner-canary]
      members:
        - {cluster: eu-west, runner_group: arc-eu}
        - {cluster: us-east, runner_group: arc-us}
        - {cluster: management, runner_group: arc-management, eligible: false}
  web:
    metrics_listen: 0.0.0.0:9632
    token_file: /etc/arc-monitor/secrets/arc-monitor-web/token
    tls: {cert_file: /etc/arc-monitor/secrets/arc-monitor-tls/tls.crt, key_file: /etc/arc-monitor/secrets/arc-monitor-tls/tls.key}
  webhook: {secret_file: /etc/arc-monitor/secrets/arc-monitor-web/webhook-secret, listen: 0.0.0.0:9631}
  alertmanager: {urls: ["http://alertmanager.monitoring:9093"], grafana_url: https://grafana.example/, incidents: true}
  notify: {slack: {url_file: /etc/arc-monitor/secrets/arc-monitor-notify/slack-url, digest: "09:00 UTC"}}
