# Generated from deploy/chart and deploy/chart/ci/replicas-values.yaml by 'make manifests'.
---
# Source: arc-monitor/templates/servicemonitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: arc-monitor
  namespace: arc-monitor
  labels:
    app.kubernetes.io/instance: arc-monitor
    app.kubernetes.io/name: arc-monitor
    app.kubernetes.io/version: 0.6.0
    release: kube-prometheus-stack
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: arc-monitor
      app.kubernetes.io/instance: arc-monitor
  endpoints:
    -
      honorLabels: true
      interval: 15s
      path: /metrics
      port: http
      scheme: http
      scrapeTimeout: 10s
