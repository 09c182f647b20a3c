# Grafana provisioning. Copy this file to /etc/grafana/provisioning/dashboards, and dashboards/*.json to the path
# below. The dashboards have a data source variable, so no data source is set here.
apiVersion: 1
providers:
  - name: arc-monitor
    folder: arc-monitor
    type: file
    disableDeletion: true
    allowUiUpdates: false
    updateIntervalSeconds: 60
    options:
      path: /var/lib/grafana/dashboards/arc-monitor
      foldersFromFilesStructure: false
