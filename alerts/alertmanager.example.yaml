# How to route what arc-monitor and its Prometheus rules send. Replace the receivers' URLs by your own.
# `amtool check-config alerts/alertmanager.example.yaml` checks it.
route:
  receiver: channel
  # One message for what one cluster does to its pools, however many they are, or for each incident.
  group_by: [alertname, cluster, incident]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 12h
  routes:
    # The dead man's switch: it must be told all the time, and tells you when it is not.
    - matchers: [alertname="ArcMonitorWatchdog"]
      receiver: dead-mans-switch
      group_by: [alertname]
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 1m
    - matchers: [severity="page"]
      receiver: on-call
      group_wait: 10s
      # Another pool that joins the group is told soon.
      group_interval: 1m
      repeat_interval: 4h
      routes:
        # A cluster's fault and the switch that it needs are one page.
        - matchers: [cluster!=""]
          group_by: [cluster]
    - matchers: [severity="ticket"]
      receiver: tickets
      repeat_interval: 3d
    - matchers: [severity="info"]
      receiver: channel

inhibit_rules:
  # Alerts of a daemon that is down or can't read enough are outdated.
  - source_matchers: [alertname=~"ArcMonitorDown|ArcMonitorObserverBlind"]
    target_matchers:
      - alertname=~"ArcMonitor.*"
      - alertname!~"ArcMonitorDown|ArcMonitorObserverBlind|ArcMonitorWatchdog|ArcMonitorStoreUnwritable|ArcMonitorNeedsHuman"
  # A fault of GitHub is one alert, not fifty. A note on its status page (info) inhibits nothing, and neither inhibits a dark cluster.
  - source_matchers: [alertname="ArcMonitorGitHubUnwell", severity="ticket"]
    target_matchers:
      - alertname=~"ArcMonitor(SameFaultEverywhere|MemberFailed|SessionConflict|ListenerCrashLoop|StandbyNotReady|SwitchBlocked|SwitchWanted|PollStale|BudgetShrinking|Finding)"
  # The same fault everywhere in a pool explains its members, and why there is nowhere to switch to.
  - source_matchers: [alertname="ArcMonitorSameFaultEverywhere"]
    target_matchers: [alertname=~"ArcMonitor(MemberFailed|SessionConflict|ListenerCrashLoop|StandbyNotReady|SwitchBlocked)"]
    equal: [pool]
  # A dark cluster explains its members.
  - source_matchers: [alertname="ArcMonitorRegionFailed"]
    target_matchers: [alertname=~"ArcMonitor(MemberFailed|SessionConflict|ListenerCrashLoop|StandbyNotReady|ClusterUnreachable)"]
    equal: [cluster]
  # A gate that a running switch moves is not yet where it should be.
  - source_matchers: [alertname="ArcMonitorSwitchRunning"]
    target_matchers: [alertname=~"ArcMonitor(GateNotAsWanted|GateDiffers|SwitchBlocked)"]
    equal: [pool]
  # With alertmanager.incidents in arc-monitor's configuration, an outage is one alert that arc-monitor pushes. It
  # stands for the alerts of the rules; only a page inhibits pages.
  - source_matchers: [alertname="ArcMonitorIncident", severity="page"]
    target_matchers: [alertname=~"ArcMonitor(StoreUnwritable|GitHubUnwell|SameFaultEverywhere|AccessDenied|RegionFailed|ClusterUnreachable|SessionConflict|ListenerCrashLoop|MemberFailed|GateNotAsWanted|StandbyNotReady|BudgetLow|Finding|SwitchBlocked|SwitchProposed|SwitchIncomplete|SwitchWanted|NeedsHuman)"]
  - source_matchers: [alertname="ArcMonitorIncident"]
    target_matchers: [alertname=~"ArcMonitor(StoreUnwritable|GitHubUnwell|SameFaultEverywhere|AccessDenied|RegionFailed|ClusterUnreachable|SessionConflict|ListenerCrashLoop|MemberFailed|GateNotAsWanted|StandbyNotReady|BudgetLow|Finding|SwitchBlocked|SwitchProposed|SwitchIncomplete|SwitchWanted|NeedsHuman)", severity!="page"]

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
