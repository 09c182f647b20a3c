# What 'helm template --skip-tests' rendered from values.yaml with the chart of commit 790db83. Do not edit.
---
# Source: arc-monitor/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: arc-monitor
  namespace: arc-monitor
  labels:
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.1.0
    helm.sh/chart: arc-monitor-0.1.0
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
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.1.0
    helm.sh/chart: arc-monitor-0.1.0
data:
  config.yaml: |
    clusters:
      eu-west:
        kubeconfig: /etc/arc-monitor/eu-west
    github:
      acme:
        token_file: /etc/arc-monitor/token
        url: https://github.com/acme
    log:
      format: json
    pools:
      linux:
        members:
        - cluster: eu-west
          runner_group: arc-eu
    store:
      kubernetes:
        in_cluster: true
        name: arc-monitor-state
        namespace: arc-monitor
    web:
      listen: 0.0.0.0:9630

---
# Source: arc-monitor/templates/rbac.yaml
# Where our own state lies: the only objects that are ever written.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: arc-monitor-state
  namespace: arc-monitor
  labels:
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.1.0
    helm.sh/chart: arc-monitor-0.1.0
rules:
  # Made from deploy/state-rbac.yaml by 'make generate'; edit that.
  - apiGroups: ['']
    resources: [configmaps]
    verbs: [get, list, create, update, delete]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
---
# Source: arc-monitor/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: arc-monitor-state
  namespace: arc-monitor
  labels:
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.1.0
    helm.sh/chart: arc-monitor-0.1.0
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
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.1.0
    helm.sh/chart: arc-monitor-0.1.0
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
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.1.0
    helm.sh/chart: arc-monitor-0.1.0
spec:
  replicas: 1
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
        checksum/config: c7c38ea72d969e91d6eb8d66381007e4bb5906246228637b741fe91168d8be11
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
          image: "registry.example/arc-monitor:0.1.0"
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
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
        - name: data
          emptyDir: {}
