# promtool test rules alerts/tests/arc-monitor-self.yaml: each alert is inactive, then fires, then resolves.
rule_files:
- ../arc-monitor.rules.yaml
evaluation_interval: 1m
tests:
- name: ArcMonitorWatchdog always fires
  interval: 1m
  input_series:
  - series: up
    values: 1x5
  alert_rule_test:
  - eval_time: 1m
    alertname: ArcMonitorWatchdog
    exp_alerts:
    - exp_labels:
        severity: info
      exp_annotations:
        summary: The arc-monitor alerting pipeline is working
        description: This alert is always firing. Route it to a dead man's switch. If it stops, Prometheus or Alertmanager is down and no other alerts will be delivered.
        runbook_url: http://localhost:9630/docs/runbooks/watchdog.md
        dashboard: /d/arc-monitor-daemon
- name: 'ArcMonitorDown: cycles stop, then resume'
  interval: 1m
  input_series:
  - series: arc_monitor_build_info{job="arc-monitor",instance="a:9630"}
    values: 1x80
  - series: arc_monitor_cycle_timestamp_seconds{job="arc-monitor",instance="a:9630"}
    values: 0+60x10 600x20 1860+60x40
  alert_rule_test:
  - eval_time: 5m
    alertname: ArcMonitorDown
  - eval_time: 12m
    alertname: ArcMonitorDown
  - eval_time: 25m
    alertname: ArcMonitorDown
    exp_alerts:
    - exp_labels:
        severity: page
      exp_annotations:
        summary: arc-monitor is down
        description: Clusters are not being monitored. No arc-monitor replica has completed a cycle in the last 2 minutes. If the runbook link doesn't load, run `arc-monitor explain ArcMonitorDown`.
        runbook_url: http://localhost:9630/docs/runbooks/down.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 40m
    alertname: ArcMonitorDown
- name: 'ArcMonitorDown: nothing is exported at all'
  interval: 1m
  input_series:
  - series: arc_monitor_build_info{job="arc-monitor",instance="a:9630"}
    values: 1x4 stale _x20 1x40
  - series: arc_monitor_cycle_timestamp_seconds{job="arc-monitor",instance="a:9630"}
    values: 0+60x4 stale _x20 1560+60x40
  alert_rule_test:
  - eval_time: 4m
    alertname: ArcMonitorDown
  - eval_time: 15m
    alertname: ArcMonitorDown
    exp_alerts:
    - exp_labels:
        severity: page
      exp_annotations:
        summary: arc-monitor is down
        description: Clusters are not being monitored. No arc-monitor replica has completed a cycle in the last 2 minutes. If the runbook link doesn't load, run `arc-monitor explain ArcMonitorDown`.
        runbook_url: http://localhost:9630/docs/runbooks/down.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 40m
    alertname: ArcMonitorDown
- name: ArcMonitorNoLeader
  interval: 1m
  input_series:
  - series: arc_monitor_leader{job="arc-monitor",instance="a:9630"}
    values: 1x9 0x20 0x40
  - series: arc_monitor_leader{job="arc-monitor",instance="b:9630"}
    values: 0x29 0 1x40
  alert_rule_test:
  - eval_time: 5m
    alertname: ArcMonitorNoLeader
  - eval_time: 11m
    alertname: ArcMonitorNoLeader
  - eval_time: 20m
    alertname: ArcMonitorNoLeader
    exp_alerts:
    - exp_labels:
        severity: page
      exp_annotations:
        summary: arc-monitor has no leader
        description: No arc-monitor replica holds the leader lease, so none can act on requests or make changes. Monitoring and alerting still work.
        runbook_url: http://localhost:9630/docs/runbooks/no-leader.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 35m
    alertname: ArcMonitorNoLeader
- name: 'ArcMonitorLeaseStale: one of two followers loses access to the lease, then recovers'
  interval: 1m
  input_series:
  - series: arc_monitor_leader{job="arc-monitor",instance="a:9630"}
    values: 1x60
  - series: arc_monitor_leader{job="arc-monitor",instance="b:9630"}
    values: 0x60
  - series: arc_monitor_leader{job="arc-monitor",instance="c:9630"}
    values: 0x60
  - series: arc_monitor_start_timestamp_seconds{job="arc-monitor",instance="c:9630"}
    values: 0x60
  - series: arc_monitor_lease_last_success_timestamp_seconds{job="arc-monitor",instance="a:9630"}
    values: 0+60x60
  - series: arc_monitor_lease_last_success_timestamp_seconds{job="arc-monitor",instance="b:9630"}
    values: 0+60x10 600x19 1800+60x30
  - series: arc_monitor_lease_last_success_timestamp_seconds{job="arc-monitor",instance="c:9630"}
    values: _x29 1800+60x30
  alert_rule_test:
  - eval_time: 4m
    alertname: ArcMonitorLeaseStale
  - eval_time: 25m
    alertname: ArcMonitorLeaseStale
    exp_alerts:
    - exp_labels:
        instance: b:9630
        severity: ticket
      exp_annotations:
        summary: b:9630 has been unable to read the leader lease for 15m 0s
        description: b:9630 can't take over if the leader fails, and it may send duplicate alerts. Another replica is currently the leader.
        runbook_url: http://localhost:9630/docs/runbooks/lease-stale.md
        dashboard: /d/arc-monitor-daemon
    - exp_labels:
        instance: c:9630
        severity: ticket
      exp_annotations:
        summary: c:9630 has been unable to read the leader lease for 25m 0s
        description: c:9630 can't take over if the leader fails, and it may send duplicate alerts. Another replica is currently the leader.
        runbook_url: http://localhost:9630/docs/runbooks/lease-stale.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 40m
    alertname: ArcMonitorLeaseStale
- name: 'ArcMonitorLeaseStale: does not fire without a leader'
  interval: 1m
  input_series:
  - series: arc_monitor_leader{job="arc-monitor",instance="a:9630"}
    values: 0x60
  - series: arc_monitor_lease_last_success_timestamp_seconds{job="arc-monitor",instance="a:9630"}
    values: 0x60
  alert_rule_test:
  - eval_time: 30m
    alertname: ArcMonitorLeaseStale
- name: 'ArcMonitorRecordingStale: the disk is full for a while; replicas without a recording do not alert'
  interval: 1m
  input_series:
  - series: arc_monitor_start_timestamp_seconds{job="arc-monitor",instance="a:9630"}
    values: 0x60
  - series: arc_monitor_start_timestamp_seconds{job="arc-monitor",instance="b:9630"}
    values: 0x60
  - series: arc_monitor_recording_failures_total{job="arc-monitor",instance="a:9630"}
    values: 0x10 1+12x18 228x30
  - series: arc_monitor_recording_last_success_timestamp_seconds{job="arc-monitor",instance="a:9630"}
    values: 0+60x10 600x19 1800+60x30
  alert_rule_test:
  - eval_time: 9m
    alertname: ArcMonitorRecordingStale
  - eval_time: 25m
    alertname: ArcMonitorRecordingStale
    exp_alerts:
    - exp_labels:
        instance: a:9630
        severity: ticket
      exp_annotations:
        summary: The flight recording on a:9630 has stopped
        description: Nothing has been recorded for 15m 0s. Monitoring still works, but this period can't be replayed and reports will have no charts for it.
        runbook_url: http://localhost:9630/docs/runbooks/recording-stale.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 40m
    alertname: ArcMonitorRecordingStale
- name: 'ArcMonitorRecordingStale: a disk that was full from the start'
  interval: 1m
  input_series:
  - series: arc_monitor_start_timestamp_seconds{job="arc-monitor",instance="a:9630"}
    values: 0x60
  - series: arc_monitor_recording_failures_total{job="arc-monitor",instance="a:9630"}
    values: 1+12x60
  alert_rule_test:
  - eval_time: 15m
    alertname: ArcMonitorRecordingStale
    exp_alerts:
    - exp_labels:
        instance: a:9630
        severity: ticket
      exp_annotations:
        summary: The flight recording on a:9630 has stopped
        description: Nothing has been recorded for 15m 0s. Monitoring still works, but this period can't be replayed and reports will have no charts for it.
        runbook_url: http://localhost:9630/docs/runbooks/recording-stale.md
        dashboard: /d/arc-monitor-daemon
- name: 'ArcMonitorConfigReloadFailed: a reload fails, and the next one succeeds'
  interval: 1m
  input_series:
  - series: arc_monitor_config_last_reload_successful{job="arc-monitor",instance="a:9630"}
    values: 1x10 0x20 1x20
  alert_rule_test:
  - eval_time: 12m
    alertname: ArcMonitorConfigReloadFailed
  - eval_time: 25m
    alertname: ArcMonitorConfigReloadFailed
    exp_alerts:
    - exp_labels:
        severity: ticket
        instance: a:9630
      exp_annotations:
        summary: arc-monitor failed to reload its configuration
        description: The new configuration on a:9630 is invalid. The previous one is still in use, but a restart would fail. See the log or `arc-monitor status` for the error.
        runbook_url: http://localhost:9630/docs/runbooks/config-reload-failed.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 35m
    alertname: ArcMonitorConfigReloadFailed
- name: 'ArcMonitorConfigDiffers: a follower has another configuration until it is restarted'
  interval: 1m
  input_series:
  - series: arc_monitor_config_differences{job="arc-monitor",instance="a:9630"}
    values: 0x50
  - series: arc_monitor_config_differences{job="arc-monitor",instance="b:9630"}
    values: 0x10 2x20 0x20
  alert_rule_test:
  - eval_time: 10m
    alertname: ArcMonitorConfigDiffers
  - eval_time: 25m
    alertname: ArcMonitorConfigDiffers
    exp_alerts:
    - exp_labels:
        severity: ticket
        instance: b:9630
      exp_annotations:
        summary: arc-monitor replicas have different configurations
        description: The configuration on b:9630 differs from the leader's, or is missing a pool that has a switch in progress. If the leader changes, pools may be managed differently or not at all. The replica's log and status page list the differences.
        runbook_url: http://localhost:9630/docs/runbooks/config-differs.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 35m
    alertname: ArcMonitorConfigDiffers
- name: 'ArcMonitorCredentialExpiring: a token of five hours, renewed too late'
  interval: 1m
  input_series:
  - series: arc_monitor_credential_start_timestamp_seconds{job="arc-monitor",instance="a:9630",cluster="eu-west"}
    values: 0x294 17700x60
  - series: arc_monitor_credential_expiry_timestamp_seconds{job="arc-monitor",instance="a:9630",cluster="eu-west"}
    values: 18000x294 35700x60
  alert_rule_test:
  - eval_time: 3h
    alertname: ArcMonitorCredentialExpiring
  - eval_time: 4h30m
    alertname: ArcMonitorCredentialExpiring
    exp_alerts:
    - exp_labels:
        severity: ticket
        cluster: eu-west
      exp_annotations:
        summary: The credential for eu-west is about to expire
        description: arc-monitor's token or certificate for eu-west expires in 30m 0s. After that, arc-monitor can't monitor the cluster. Renew the credential in the cluster's kubeconfig.
        runbook_url: http://localhost:9630/docs/runbooks/credential-expiring.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 5h30m
    alertname: ArcMonitorCredentialExpiring
- name: ArcMonitorCycleLate
  interval: 1m
  input_series:
  - series: arc_monitor_cycle_late_seconds{job="arc-monitor",instance="a:9630"}
    values: 0x9 9x30 0x40
  alert_rule_test:
  - eval_time: 5m
    alertname: ArcMonitorCycleLate
  - eval_time: 12m
    alertname: ArcMonitorCycleLate
  - eval_time: 30m
    alertname: ArcMonitorCycleLate
    exp_alerts:
    - exp_labels:
        severity: ticket
        instance: a:9630
      exp_annotations:
        summary: arc-monitor is falling behind
        description: A cycle on a:9630 ran 9s late. Automatic actions are briefly put on hold after a late cycle. Check for CPU throttling.
        runbook_url: http://localhost:9630/docs/runbooks/cycle-late.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 60m
    alertname: ArcMonitorCycleLate
- name: 'ArcMonitorNotifyFailing: a receiver hangs, and comes back'
  interval: 1m
  input_series:
  - series: arc_monitor_notify_pending{receiver="slack",job="arc-monitor",instance="a:9630"}
    values: 0x5 3 0x4 2x20 0x20
  - series: arc_monitor_notify_pending{receiver="pagerduty",job="arc-monitor",instance="a:9630"}
    values: 0x60
  alert_rule_test:
  - eval_time: 8m
    alertname: ArcMonitorNotifyFailing
  - eval_time: 20m
    alertname: ArcMonitorNotifyFailing
    exp_alerts:
    - exp_labels:
        severity: ticket
        instance: a:9630
        receiver: slack
      exp_annotations:
        summary: Alert delivery to slack is failing
        description: a:9630 can't deliver alerts to slack (2 pending). It retries every cycle.
        runbook_url: http://localhost:9630/docs/runbooks/notify-failing.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 45m
    alertname: ArcMonitorNotifyFailing
- name: ArcMonitorClockSkew
  interval: 1m
  input_series:
  - series: arc_monitor_clock_skew_seconds{connection="acme",job="arc-monitor",instance="a:9630"}
    values: 1x9 -45x20 1x40
  alert_rule_test:
  - eval_time: 5m
    alertname: ArcMonitorClockSkew
  - eval_time: 11m
    alertname: ArcMonitorClockSkew
  - eval_time: 20m
    alertname: ArcMonitorClockSkew
    exp_alerts:
    - exp_labels:
        severity: ticket
        connection: acme
      exp_annotations:
        summary: arc-monitor's clock is off by 45s
        description: arc-monitor's clock differs from GitHub's (acme) by 45s. Reported ages may be wrong and GitHub may reject App tokens. Check NTP on the host.
        runbook_url: http://localhost:9630/docs/runbooks/clock-skew.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 40m
    alertname: ArcMonitorClockSkew
- name: 'ArcMonitorPollStale: polls fail, then recover'
  interval: 1m
  input_series:
  - series: arc_monitor_polls_total{target="cluster/east-1",job="arc-monitor",instance="a:9630"}
    values: 0+4x90
  - series: arc_monitor_start_timestamp_seconds{job="arc-monitor",instance="a:9630"}
    values: '0x90'
  - series: arc_monitor_poll_last_success_timestamp_seconds{target="cluster/east-1",job="arc-monitor",instance="a:9630"}
    values: 0+60x10 600x30 2460+60x40
  alert_rule_test:
  - eval_time: 9m
    alertname: ArcMonitorPollStale
  - eval_time: 22m
    alertname: ArcMonitorPollStale
  - eval_time: 40m
    alertname: ArcMonitorPollStale
    exp_alerts:
    - exp_labels:
        severity: ticket
        target: cluster/east-1
      exp_annotations:
        summary: No successful poll of cluster/east-1 for 30m 0s
        description: Polls of cluster/east-1 have been failing for 30m 0s. Its state is unknown.
        runbook_url: http://localhost:9630/docs/runbooks/poll-stale.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 60m
    alertname: ArcMonitorPollStale
- name: 'ArcMonitorPollStale: a poll that has never succeeded'
  interval: 1m
  input_series:
  - series: arc_monitor_polls_total{target="github/acme",job="arc-monitor",instance="a:9630"}
    values: 0+4x90
  - series: arc_monitor_start_timestamp_seconds{job="arc-monitor",instance="a:9630"}
    values: '0x90'
  - series: arc_monitor_poll_last_success_timestamp_seconds{target="github/acme",job="arc-monitor",instance="a:9630"}
    values: _x50 3060+60x40
  alert_rule_test:
  - eval_time: 9m
    alertname: ArcMonitorPollStale
  - eval_time: 20m
    alertname: ArcMonitorPollStale
    exp_alerts:
    - exp_labels:
        severity: ticket
        target: github/acme
      exp_annotations:
        summary: No successful poll of github/acme for 20m 0s
        description: Polls of github/acme have been failing for 20m 0s. Its state is unknown.
        runbook_url: http://localhost:9630/docs/runbooks/poll-stale.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 60m
    alertname: ArcMonitorPollStale
- name: 'ArcMonitorObserverBlind: ObserverBlind fires, unless it is outranked or has no reaction'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="ObserverBlind",kind="observer",subject="arc-monitor",severity="page",reaction="hold",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x4 1x59 stale
  - series: arc_monitor_finding{code="ObserverBlind",kind="observer",subject="other",severity="page",reaction="hold",rank="outranked",job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="UnevenLoad",kind="observer",subject="arc-monitor",severity="page",reaction="none",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorObserverBlind
  - eval_time: 4m
    alertname: ArcMonitorObserverBlind
  - eval_time: 45m
    alertname: ArcMonitorObserverBlind
    exp_alerts:
    - exp_labels:
        code: ObserverBlind
        kind: observer
        subject: arc-monitor
        severity: page
        reaction: hold
      exp_annotations:
        summary: arc-monitor has lost visibility
        description: Automatic actions are on hold until arc-monitor has reliable data again.
        runbook_url: http://localhost:9630/docs/runbooks/observer-blind.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 70m
    alertname: ArcMonitorObserverBlind
- name: 'ArcMonitorStoreUnwritable: StoreUnwritable fires, unless it is outranked or has no reaction'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="StoreUnwritable",kind="observer",subject="arc-monitor",severity="page",reaction="hold",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x4 1x59 stale
  - series: arc_monitor_finding{code="StoreUnwritable",kind="observer",subject="other",severity="page",reaction="hold",rank="outranked",job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="UnevenLoad",kind="observer",subject="arc-monitor",severity="page",reaction="none",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorStoreUnwritable
  - eval_time: 4m
    alertname: ArcMonitorStoreUnwritable
  - eval_time: 45m
    alertname: ArcMonitorStoreUnwritable
    exp_alerts:
    - exp_labels:
        code: StoreUnwritable
        kind: observer
        subject: arc-monitor
        severity: page
        reaction: hold
      exp_annotations:
        summary: arc-monitor can't write to its store
        description: arc-monitor can't save its history, and makes no change that it can't save. Check the store's disk.
        runbook_url: http://localhost:9630/docs/runbooks/store-unwritable.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 70m
    alertname: ArcMonitorStoreUnwritable
- name: 'ArcMonitorFollowerBlind: a follower without data does not inhibit alerts from the leader'
  interval: 1m
  input_series:
  - series: arc_monitor_leader{job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_leader{job="arc-monitor",instance="b:9630"}
    values: 0x100
  - series: arc_monitor_observer_health{job="arc-monitor",instance="a:9630"}
    values: 0x100
  - series: arc_monitor_observer_health{job="arc-monitor",instance="b:9630"}
    values: 0x4 3x39 0x56
  - series: arc_monitor_finding{code="ObserverBlind",kind="observer",subject="arc-monitor",severity="page",reaction="hold",rank="chosen",job="arc-monitor",instance="b:9630"}
    values: _x4 1x39 stale
  - series: arc_monitor_finding{code="RegionDark",kind="cluster",subject="east-1",severity="page",reaction="switch-cluster",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 4m
    alertname: ArcMonitorFollowerBlind
  - eval_time: 30m
    alertname: ArcMonitorFollowerBlind
    exp_alerts:
    - exp_labels:
        code: ObserverBlind
        kind: observer
        subject: arc-monitor
        reaction: hold
        severity: ticket
      exp_annotations:
        summary: An arc-monitor follower has lost visibility
        description: The leader is working normally. If this replica became the leader, automatic actions would be on hold.
        runbook_url: http://localhost:9630/docs/runbooks/follower-blind.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 30m
    alertname: ArcMonitorObserverBlind
  - eval_time: 30m
    alertname: ArcMonitorRegionFailed
    exp_alerts:
    - exp_labels:
        code: RegionDark
        kind: cluster
        subject: east-1
        severity: page
        reaction: switch-cluster
        cluster: east-1
      exp_annotations:
        summary: Cluster east-1 is down (RegionDark)
        description: Jobs aren't starting in east-1 (RegionDark). Run `arc-monitor explain east-1` for details.
        runbook_url: http://localhost:9630/docs/runbooks/region-dark.md
        dashboard: /d/arc-monitor-fleet?&var-cluster=east-1
  - eval_time: 60m
    alertname: ArcMonitorFollowerBlind
- name: 'ArcMonitorObserverBlind: without a leader, fires only if no replica has data'
  interval: 1m
  input_series:
  - series: arc_monitor_leader{job="arc-monitor",instance="a:9630"}
    values: 0x100
  - series: arc_monitor_leader{job="arc-monitor",instance="b:9630"}
    values: 0x100
  - series: arc_monitor_observer_health{job="arc-monitor",instance="a:9630"}
    values: 0x49 3x50
  - series: arc_monitor_observer_health{job="arc-monitor",instance="b:9630"}
    values: 3x100
  - series: arc_monitor_finding{code="ObserverBlind",kind="observer",subject="arc-monitor",severity="page",reaction="hold",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x50 1x49
  - series: arc_monitor_finding{code="ObserverBlind",kind="observer",subject="arc-monitor",severity="page",reaction="hold",rank="chosen",job="arc-monitor",instance="b:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="RegionDark",kind="cluster",subject="east-1",severity="page",reaction="switch-cluster",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x49 stale
  alert_rule_test:
  - eval_time: 30m
    alertname: ArcMonitorObserverBlind
  - eval_time: 30m
    alertname: ArcMonitorRegionFailed
    exp_alerts:
    - exp_labels:
        code: RegionDark
        kind: cluster
        subject: east-1
        severity: page
        reaction: switch-cluster
        cluster: east-1
      exp_annotations:
        summary: Cluster east-1 is down (RegionDark)
        description: Jobs aren't starting in east-1 (RegionDark). Run `arc-monitor explain east-1` for details.
        runbook_url: http://localhost:9630/docs/runbooks/region-dark.md
        dashboard: /d/arc-monitor-fleet?&var-cluster=east-1
  - eval_time: 80m
    alertname: ArcMonitorObserverBlind
    exp_alerts:
    - exp_labels:
        code: ObserverBlind
        kind: observer
        subject: arc-monitor
        severity: page
        reaction: hold
      exp_annotations:
        summary: arc-monitor has lost visibility
        description: Automatic actions are on hold until arc-monitor has reliable data again.
        runbook_url: http://localhost:9630/docs/runbooks/observer-blind.md
        dashboard: /d/arc-monitor-daemon
  - eval_time: 80m
    alertname: ArcMonitorRegionFailed
- name: 'ArcMonitorSourceUnreadable: fires only for data that was readable an hour ago, while polls succeed'
  interval: 1m
  input_series:
  - series: arc_monitor_gap{source="cluster/eu-west",part="events",job="arc-monitor",instance="a:9630"}
    values: _x89 1x200 stale
  - series: arc_monitor_gap{source="cluster/eu-west",part="pods",job="arc-monitor",instance="a:9630"}
    values: 1x400
  - series: arc_monitor_gap{source="cluster/us-east",part="events",job="arc-monitor",instance="a:9630"}
    values: _x89 1x300
  - series: arc_monitor_poll_last_success_timestamp_seconds{target="cluster/eu-west",job="arc-monitor",instance="a:9630"}
    values: 0+60x400
  - series: arc_monitor_poll_last_success_timestamp_seconds{target="cluster/us-east",job="arc-monitor",instance="a:9630"}
    values: 0+60x89 5340x300
  alert_rule_test:
  - eval_time: 80m
    alertname: ArcMonitorSourceUnreadable
  - eval_time: 100m
    alertname: ArcMonitorSourceUnreadable
  - &unreadable
    eval_time: 110m
    alertname: ArcMonitorSourceUnreadable
    exp_alerts:
    - exp_labels:
        source: cluster/eu-west
        part: events
        severity: ticket
      exp_annotations:
        summary: arc-monitor can no longer read events from cluster/eu-west
        description: Reading events from cluster/eu-west worked an hour ago but is now failing. The runners themselves may be fine.
        runbook_url: http://localhost:9630/docs/runbooks/source-unreadable.md
        dashboard: /d/arc-monitor-daemon
  - <<: *unreadable
    eval_time: 240m
  - eval_time: 300m
    alertname: ArcMonitorSourceUnreadable
