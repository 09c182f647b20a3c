# promtool test rules alerts/tests/arc-monitor-drills.yaml: alerts that take days to fire, evaluated hourly.
rule_files:
- ../arc-monitor.rules.yaml
evaluation_interval: 1h
tests:
- name: ArcMonitorDrillOverdue
  interval: 4m
  input_series:
  - series: arc_monitor_drill_interval_seconds{pool="linux-x64",job="arc-monitor",instance="a:9630"}
    values: 86400x1000
  - series: arc_monitor_drill_last_success_timestamp_seconds{pool="linux-x64",job="arc-monitor",instance="a:9630"}
    values: 0x749 180000x200
  alert_rule_test:
  - eval_time: 35h
    alertname: ArcMonitorDrillOverdue
  - eval_time: 40h
    alertname: ArcMonitorDrillOverdue
    exp_alerts:
    - exp_labels:
        severity: ticket
        pool: linux-x64
      exp_annotations:
        summary: The failover drill for linux-x64 is overdue
        description: The standby for linux-x64 hasn't passed a drill recently, so it may not be able to run jobs.
        runbook_url: http://localhost:9630/docs/runbooks/drill-overdue.md
        dashboard: /d/arc-monitor-switches?var-pool=linux-x64
  - eval_time: 52h
    alertname: ArcMonitorDrillOverdue
- name: 'ArcMonitorDrillOverdue: a standby that was never tried has eight days'
  interval: 4m
  input_series:
  - series: arc_monitor_drill_interval_seconds{pool="linux-x64",job="arc-monitor",instance="a:9630"}
    values: 86400x4000
  - series: arc_monitor_drill_last_success_timestamp_seconds{pool="linux-x64",job="arc-monitor",instance="a:9630"}
    values: _x3299 792000x200
  alert_rule_test:
  - eval_time: 190h
    alertname: ArcMonitorDrillOverdue
  - eval_time: 200h
    alertname: ArcMonitorDrillOverdue
    exp_alerts:
    - exp_labels:
        severity: ticket
        pool: linux-x64
      exp_annotations:
        summary: The failover drill for linux-x64 is overdue
        description: The standby for linux-x64 hasn't passed a drill recently, so it may not be able to run jobs.
        runbook_url: http://localhost:9630/docs/runbooks/drill-overdue.md
        dashboard: /d/arc-monitor-switches?var-pool=linux-x64
  - eval_time: 222h
    alertname: ArcMonitorDrillOverdue
