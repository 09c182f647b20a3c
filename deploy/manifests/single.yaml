# One replica with its state on a persistent volume. It monitors two clusters and makes no changes.
# Copy this file, then set your image name and the configuration in the ConfigMap.
# With the Prometheus Operator, also apply servicemonitor.yaml and alerts/arc-monitor.prometheusrule.yaml.
# Generated from deploy/chart and deploy/chart/ci/single-values.yaml by 'make manifests'.
---
apiVersion: v1
kind: Namespace
metadata:
  name: arc-monitor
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
    arc-monitor/access: local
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
        mode: observe
    recording:
      path: /var/lib/arc-monitor/recording.db
    store:
      sqlite: /var/lib/arc-monitor/state.db
    web:
      listen: 0.0.0.0:9630
      open_to: local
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
kind: StatefulSet
metadata:
  name: arc-monitor
  namespace: arc-monitor
  labels:
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.6.0
spec:
  replicas: 1
  revisionHistoryLimit: 10
  serviceName: arc-monitor
  podManagementPolicy: Parallel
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
        checksum/config: 64f05643976fa9ae5fbb0bf777363fc3416b4ec52d88ad10f9047f80e3860af2
        kubectl.kubernetes.io/default-container: arc-monitor
    spec:
      serviceAccountName: arc-monitor
      automountServiceAccountToken: false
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
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/name: arc-monitor
          app.kubernetes.io/instance: arc-monitor
          app.kubernetes.io/component: daemon
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests: {storage: 2Gi}
