# Two replicas with their state in Kubernetes.
# Copy this file, then set your image name and the configuration in the ConfigMap.
# With the Prometheus Operator, also apply servicemonitor.yaml and alerts/arc-monitor.prometheusrule.yaml.
# Generated from deploy/chart and deploy/chart/ci/replicas-values.yaml by 'make manifests'.
---
apiVersion: v1
kind: Namespace
metadata:
  name: arc-monitor
---
# Source: arc-monitor/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: arc-monitor
  namespace: arc-monitor
  labels:
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.6.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: arc-monitor
      app.kubernetes.io/instance: arc-monitor
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - {port: http, protocol: TCP}
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
  egress:
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    - ports:
        - {port: 443, protocol: TCP}
        - {port: 6443, protocol: TCP}
---
# Source: arc-monitor/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: arc-monitor
  namespace: arc-monitor
  labels:
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.6.0
spec:
  maxUnavailable: 1
  # If the shared store is unwritable, no replica is ready. That must not block node drains.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: arc-monitor
      app.kubernetes.io/instance: arc-monitor
      app.kubernetes.io/component: daemon
---
# Source: arc-monitor/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: arc-monitor
  namespace: arc-monitor
  labels:
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.6.0
automountServiceAccountToken: false
---
# Source: arc-monitor/templates/configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: arc-monitor
  namespace: arc-monitor
  labels:
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.6.0
  annotations:
    arc-monitor/access: values
data:
  config.yaml: |
    alertmanager:
      incidents: true
    clusters:
      eu-west:
        kubeconfig: /etc/arc-monitor/kubeconfigs/arc-monitor-kubeconfigs/eu-west
        region: eu
      us-east:
        kubeconfig: /etc/arc-monitor/kubeconfigs/arc-monitor-kubeconfigs/us-east
        region: us
    discovery:
      enabled: true
    github:
      acme:
        app:
          id: Iv23liExample
          installation: 12345678
          private_key_file: /etc/arc-monitor/secrets/arc-monitor-github/app.pem
        url: https://github.com/acme
    log:
      format: json
    pools:
      linux:
        canary_repositories:
        - runner-canary
        members:
        - cluster: eu-west
          runner_group: arc-eu
        - cluster: us-east
          runner_group: arc-us
        mode: propose
    store:
      kubernetes:
        in_cluster: true
        name: arc-monitor-state
        namespace: arc-monitor
    web:
      listen: 0.0.0.0:9630
---
# Source: arc-monitor/templates/rbac.yaml
# Access to arc-monitor's state. These are the only objects that it writes.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: arc-monitor-state
  namespace: arc-monitor
  labels:
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.6.0
rules:
  # Generated from deploy/state-rbac.yaml by 'make generate'. Do not edit.
  - apiGroups: ['']
    resources: [configmaps]
    verbs: [get, list, create, update, delete]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
---
# Source: arc-monitor/templates/rbac.yaml
# For operators who run commands. They can read the state and submit requests to the leader.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: arc-monitor-operator
  namespace: arc-monitor
  labels:
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.6.0
rules:
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [arc-monitor-state-requests]
    verbs: [update]
---
# Source: arc-monitor/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: arc-monitor-state
  namespace: arc-monitor
  labels:
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.6.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: arc-monitor-state
subjects:
  - kind: ServiceAccount
    name: arc-monitor
    namespace: arc-monitor
---
# Source: arc-monitor/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: arc-monitor
  namespace: arc-monitor
  labels:
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.6.0
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/component: daemon
  ports:
    - {name: http, port: 9630, targetPort: http, protocol: TCP}
---
# Source: arc-monitor/templates/workload.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: arc-monitor
  namespace: arc-monitor
  labels:
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.6.0
spec:
  replicas: 2
  revisionHistoryLimit: 10
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels:
      app.kubernetes.io/name: arc-monitor
      app.kubernetes.io/instance: arc-monitor
      app.kubernetes.io/component: daemon
  template:
    metadata:
      labels:
        app.kubernetes.io/component: daemon
        app.kubernetes.io/instance: arc-monitor
        app.kubernetes.io/name: arc-monitor
      annotations:
        checksum/config: 617c75235a5c82ea23f372fa3c2940d2f22049854922875c3781e6f4b5cbde07
        kubectl.kubernetes.io/default-container: arc-monitor
    spec:
      serviceAccountName: arc-monitor
      automountServiceAccountToken: true
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 60
      containers:
        - name: arc-monitor
          args: [run]
          image: "registry.example/arc-monitor:0.6.0"
          imagePullPolicy: IfNotPresent
          env:
            - {name: ARC_MONITOR_CONFIG, value: /etc/arc-monitor/config/config.yaml}
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 192Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: config, mountPath: /etc/arc-monitor/config, readOnly: true}
            - {name: kubeconfigs-0, mountPath: /etc/arc-monitor/kubeconfigs/arc-monitor-kubeconfigs, readOnly: true}
            - {name: secrets-0, mountPath: /etc/arc-monitor/secrets/arc-monitor-github, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: data, mountPath: /var/lib/arc-monitor}
          ports:
            - {name: http, containerPort: 9630, protocol: TCP}
          livenessProbe:
            httpGet: {path: /healthz, port: http, scheme: HTTP}
            failureThreshold: 6
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: HTTP}
            failureThreshold: 3
            periodSeconds: 5
            timeoutSeconds: 5
          startupProbe:
            httpGet: {path: /healthz, port: http, scheme: HTTP}
            failureThreshold: 30
            periodSeconds: 2
      volumes:
        - name: config
          configMap:
            name: arc-monitor
        - name: kubeconfigs-0
          secret: {secretName: arc-monitor-kubeconfigs, defaultMode: 0440}
        - name: secrets-0
          secret: {secretName: arc-monitor-github, defaultMode: 0440}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
        - name: data
          emptyDir: {}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: arc-monitor
              app.kubernetes.io/instance: arc-monitor
              app.kubernetes.io/component: daemon
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: arc-monitor
              app.kubernetes.io/instance: arc-monitor
              app.kubernetes.io/component: daemon
