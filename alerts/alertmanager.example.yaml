# Example routing for alerts from arc-monitor and its Prometheus rules. Replace the receiver URLs with your own.
# Validate it with `amtool check-config alerts/alertmanager.example.yaml`.
# Set `alertmanager.incidents: true` in arc-monitor's configuration, so that each incident is a page of its own.
route:
  receiver: channel
  # Send one notification per cluster or incident, however many pools are affected.
  group_by: [installation, alertname, cluster, incident]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 12h
  routes:
    # The dead man's switch expects a constant heartbeat, and notifies you when it stops.
    - matchers: [alertname="ArcMonitorWatchdog"]
      receiver: dead-mans-switch
      group_by: [alertname]
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 1m
    - matchers: [severity="page"]
      receiver: on-call
      group_wait: 10s
      # Notify quickly when another pool joins the group.
      group_interval: 1m
      repeat_interval: 4h
      routes:
        # An outage raises several alerts, which don't name their incident. Group them into one page. Without
        # alertmanager.incidents, a second outage at the same time only updates that page.
        - matchers: [alertname!~"ArcMonitor(Incident|Down|NoLeader|ObserverBlind|StoreUnwritable|AccessDenied)"]
          group_by: [installation]
    - matchers: [severity="ticket"]
      receiver: tickets
      repeat_interval: 3d
    - matchers: [severity="info"]
      receiver: channel

# An installation only inhibits its own alerts. With a single one, the label is missing and always equal.
inhibit_rules:
  # Other alerts are stale while the daemon is down or has lost visibility.
  - source_matchers: [alertname=~"ArcMonitorDown|ArcMonitorObserverBlind"]
    target_matchers:
      - alertname=~"ArcMonitor.*"
      - alertname!~"ArcMonitorDown|ArcMonitorObserverBlind|ArcMonitorWatchdog|ArcMonitorStoreUnwritable|ArcMonitorNeedsHuman"
    equal: [installation]
  # A GitHub outage should be one alert, not fifty. A status page notice (info) inhibits nothing. Cluster outages are never inhibited.
  - source_matchers: [alertname="ArcMonitorGitHubUnwell", severity="ticket"]
    target_matchers:
      - alertname=~"ArcMonitor(SameFaultEverywhere|MemberFailed|SessionConflict|ListenerCrashLoop|StandbyNotReady|SwitchBlocked|SwitchWanted|PollStale|BudgetShrinking|Finding)"
    equal: [installation]
  # A problem in every cluster of a pool explains the per-cluster alerts and the blocked failover.
  - source_matchers: [alertname="ArcMonitorSameFaultEverywhere"]
    target_matchers: [alertname=~"ArcMonitor(MemberFailed|SessionConflict|ListenerCrashLoop|StandbyNotReady|SwitchBlocked)"]
    equal: [installation, pool]
  # A cluster outage explains the alerts for its scale sets.
  - source_matchers: [alertname="ArcMonitorRegionFailed"]
    target_matchers: [alertname=~"ArcMonitor(MemberFailed|SessionConflict|ListenerCrashLoop|StandbyNotReady|ClusterUnreachable)"]
    equal: [installation, cluster]
  # Gates are expected to differ from their desired state during a switch.
  - source_matchers: [alertname="ArcMonitorSwitchRunning"]
    target_matchers: [alertname=~"ArcMonitor(GateNotAsWanted|GateDiffers|SwitchBlocked)"]
    equal: [installation, pool]
  # With alertmanager.incidents in arc-monitor's configuration, arc-monitor pushes one alert per outage. It
  # replaces the alerts from the rules. Only a page inhibits other pages.
  - source_matchers: [alertname="ArcMonitorIncident", severity="page"]
    target_matchers: [alertname=~"ArcMonitor(StoreUnwritable|GitHubUnwell|SameFaultEverywhere|AccessDenied|RegionFailed|ClusterUnreachable|SessionConflict|ListenerCrashLoop|MemberFailed|GateNotAsWanted|StandbyNotReady|BudgetLow|Finding|SwitchBlocked|SwitchProposed|SwitchIncomplete|SwitchWanted|NeedsHuman|JobsStranded|RerunOverdue|UrgentIncident)"]
    equal: [installation]
  - source_matchers: [alertname="ArcMonitorIncident"]
    target_matchers: [alertname=~"ArcMonitor(StoreUnwritable|GitHubUnwell|SameFaultEverywhere|AccessDenied|RegionFailed|ClusterUnreachable|SessionConflict|ListenerCrashLoop|MemberFailed|GateNotAsWanted|StandbyNotReady|BudgetLow|Finding|SwitchBlocked|SwitchProposed|SwitchIncomplete|SwitchWanted|NeedsHuman|JobsStranded|RerunOverdue|UrgentIncident)", severity!="page"]
    equal: [installation]

receivers:
  - name: on-call
    webhook_configs:
      - url: https://hooks.example.com/page
  - name: tickets
    webhook_configs:
      - url: https://hooks.example.com/ticket
  - name: channel
    webhook_configs:
      - url: https://hooks.example.com/channel
  - name: dead-mans-switch
    webhook_configs:
      - url: https://hooks.example.com/heartbeat
        send_resolved: false
