# promtool test rules alerts/tests/arc-monitor-switches.yaml: for each alert, quiet before, firing during, over after.
rule_files:
- ../arc-monitor.rules.yaml
evaluation_interval: 1m
tests:
- name: ArcMonitorSwitchBlocked
  interval: 1m
  input_series:
  - series: arc_monitor_switch_wanted{pool="linux-x64",cluster="east-1",job="arc-monitor",instance="a:9630"}
    values: 0x4 1x40 0x40
  - series: arc_monitor_block{pool="linux-x64",code="no-ready-target",job="arc-monitor",instance="a:9630"}
    values: _x4 1x40 stale
  - series: arc_monitor_block{pool="linux-x64",code="not-confirmed",job="arc-monitor",instance="a:9630"}
    values: _x4 1x2 stale
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorSwitchBlocked
  - eval_time: 6m
    alertname: ArcMonitorSwitchBlocked
  - eval_time: 20m
    alertname: ArcMonitorSwitchBlocked
    exp_alerts:
    - exp_labels:
        severity: page
        pool: linux-x64
        cluster: east-1
      exp_annotations:
        summary: linux-x64 needs a switch that is blocked
        description: A switch of linux-x64 is needed and blocked by no-ready-target. Users wait meanwhile.
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-blocked.md
        dashboard: /d/arc-monitor-switches?var-pool=linux-x64
  - eval_time: 60m
    alertname: ArcMonitorSwitchBlocked
- name: 'ArcMonitorSwitchBlocked: a block that belongs to every beginning does not alert'
  interval: 1m
  input_series:
  - series: arc_monitor_switch_wanted{pool="linux-x64",cluster="east-1",job="arc-monitor",instance="a:9630"}
    values: 1x90
  - series: arc_monitor_block{pool="linux-x64",code="not-confirmed",job="arc-monitor",instance="a:9630"}
    values: 1x5 stale
  - series: arc_monitor_block{pool="linux-x64",code="cool-down",job="arc-monitor",instance="a:9630"}
    values: _x30 1x20 stale
  alert_rule_test:
  - eval_time: 4m
    alertname: ArcMonitorSwitchBlocked
  - eval_time: 20m
    alertname: ArcMonitorSwitchBlocked
  - eval_time: 40m
    alertname: ArcMonitorSwitchBlocked
    exp_alerts:
    - exp_labels:
        severity: page
        pool: linux-x64
        cluster: east-1
      exp_annotations:
        summary: linux-x64 needs a switch that is blocked
        description: A switch of linux-x64 is needed and blocked by cool-down. Users wait meanwhile.
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-blocked.md
        dashboard: /d/arc-monitor-switches?var-pool=linux-x64
  - eval_time: 60m
    alertname: ArcMonitorSwitchBlocked
- name: ArcMonitorSwitchWanted
  interval: 1m
  input_series:
  - series: arc_monitor_switch_wanted{pool="linux-x64",cluster="east-1",job="arc-monitor",instance="a:9630"}
    values: 0x4 1x40 0x40
  - series: arc_monitor_block{pool="linux-x64",code="mode-observe",job="arc-monitor",instance="a:9630"}
    values: _x4 1x40 stale
  - series: arc_monitor_block{pool="linux-x64",code="not-confirmed",job="arc-monitor",instance="a:9630"}
    values: _x4 1x10 stale
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorSwitchWanted
  - eval_time: 12m
    alertname: ArcMonitorSwitchWanted
  - eval_time: 30m
    alertname: ArcMonitorSwitchWanted
    exp_alerts:
    - exp_labels:
        severity: page
        pool: linux-x64
        cluster: east-1
      exp_annotations:
        summary: linux-x64 needs a switch; its mode is observe
        description: 'A switch of linux-x64 is needed, and its mode is observe: an operator has to make it. See `arc-monitor explain linux-x64`.'
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-wanted.md
        dashboard: /d/arc-monitor-switches?var-pool=linux-x64
  - eval_time: 60m
    alertname: ArcMonitorSwitchWanted
- name: ArcMonitorSwitchProposed
  interval: 1m
  input_series:
  - series: arc_monitor_proposal_info{pool="linux-x64",proposal="p-2ea862f8",job="arc-monitor",instance="a:9630"}
    values: _x5 1x20 stale
  - series: arc_monitor_decision{pool="linux-x64",job="arc-monitor",instance="a:9630"}
    values: 0x4 3x20 0x20
  - series: arc_monitor_switch_wanted{pool="linux-x64",cluster="east-1",job="arc-monitor",instance="a:9630"}
    values: 0x4 1x20 0x20
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorSwitchProposed
  - eval_time: 10m
    alertname: ArcMonitorSwitchProposed
    exp_alerts:
    - exp_labels:
        severity: page
        pool: linux-x64
        cluster: east-1
      exp_annotations:
        summary: a switch of linux-x64 waits for approval
        description: A switch of linux-x64 is proposed; the proposal expires by itself. `arc-monitor explain linux-x64` shows why, `approve` or `deny` answers it. Its id is p-2ea862f8.
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-proposed.md
        dashboard: /d/arc-monitor-switches?var-pool=linux-x64
  - eval_time: 30m
    alertname: ArcMonitorSwitchProposed
- name: ArcMonitorSwitchRunning
  interval: 1m
  input_series:
  - series: arc_monitor_switch_running{pool="linux-x64",kind="failover",job="arc-monitor",instance="a:9630"}
    values: _x4 1x5 stale
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorSwitchRunning
  - eval_time: 6m
    alertname: ArcMonitorSwitchRunning
    exp_alerts:
    - exp_labels:
        severity: info
        pool: linux-x64
        kind: failover
      exp_annotations:
        summary: failover of linux-x64 is running
        description: A failover of linux-x64 has begun. The status page shows its steps.
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-running.md
        dashboard: /d/arc-monitor-switches?var-pool=linux-x64
  - eval_time: 15m
    alertname: ArcMonitorSwitchRunning
- name: ArcMonitorSwitchTooLong
  interval: 1m
  input_series:
  - series: arc_monitor_switch_start_timestamp_seconds{pool="linux-x64",kind="failover",job="arc-monitor",instance="a:9630"}
    values: 0x44 stale
  alert_rule_test:
  - eval_time: 29m
    alertname: ArcMonitorSwitchTooLong
  - eval_time: 31m
    alertname: ArcMonitorSwitchTooLong
  - eval_time: 40m
    alertname: ArcMonitorSwitchTooLong
    exp_alerts:
    - exp_labels:
        severity: page
        pool: linux-x64
        kind: failover
      exp_annotations:
        summary: failover of linux-x64 has been running for 40m 0s
        description: The failover of linux-x64 has not ended; it has been running for 40m 0s.
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-too-long.md
        dashboard: /d/arc-monitor-switches?var-pool=linux-x64
  - eval_time: 50m
    alertname: ArcMonitorSwitchTooLong
- name: ArcMonitorSwitchIncomplete
  interval: 1m
  input_series:
  - series: arc_monitor_last_switch_end_timestamp_seconds{pool="linux-x64",kind="failover",outcome="incomplete",job="arc-monitor",instance="a:9630"}
    values: _x9 600x90
  - series: arc_monitor_last_switch_end_timestamp_seconds{pool="other",kind="failover",outcome="done",job="arc-monitor",instance="a:9630"}
    values: _x9 600x90
  alert_rule_test:
  - eval_time: 5m
    alertname: ArcMonitorSwitchIncomplete
  - eval_time: 20m
    alertname: ArcMonitorSwitchIncomplete
    exp_alerts:
    - exp_labels:
        severity: page
        pool: linux-x64
        kind: failover
        outcome: incomplete
      exp_annotations:
        summary: failover of linux-x64 ended incomplete
        description: The failover of linux-x64 ended incomplete 10m 0s ago. Its report lists what is left to do.
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-incomplete.md
        dashboard: /d/arc-monitor-switches?var-pool=linux-x64
  - eval_time: 75m
    alertname: ArcMonitorSwitchIncomplete
- name: 'ArcMonitorSwitchIncomplete: routine switches and planned moves without proof are tickets'
  interval: 1m
  input_series:
  - series: arc_monitor_last_switch_end_timestamp_seconds{pool="a",kind="switchover",outcome="incomplete",job="arc-monitor",instance="a:9630"}
    values: _x9 600x90
  - series: arc_monitor_last_switch_end_timestamp_seconds{pool="b",kind="switchover",outcome="abandoned",job="arc-monitor",instance="a:9630"}
    values: _x9 600x90
  - series: arc_monitor_last_switch_end_timestamp_seconds{pool="c",kind="drill",outcome="incomplete",job="arc-monitor",instance="a:9630"}
    values: _x9 600x90
  - series: arc_monitor_last_switch_end_timestamp_seconds{pool="d",kind="overflow",outcome="rolled-back",job="arc-monitor",instance="a:9630"}
    values: _x9 600x90
  alert_rule_test:
  - eval_time: 20m
    alertname: ArcMonitorSwitchIncomplete
    exp_alerts:
    - exp_labels:
        severity: ticket
        pool: a
        kind: switchover
        outcome: incomplete
      exp_annotations:
        summary: switchover of a ended incomplete
        description: The switchover of a ended incomplete 10m 0s ago. Its report lists what is left to do.
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-incomplete.md
        dashboard: /d/arc-monitor-switches?var-pool=a
    - exp_labels:
        severity: page
        pool: b
        kind: switchover
        outcome: abandoned
      exp_annotations:
        summary: switchover of b ended abandoned
        description: The switchover of b ended abandoned 10m 0s ago. Its report lists what is left to do.
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-incomplete.md
        dashboard: /d/arc-monitor-switches?var-pool=b
    - exp_labels:
        severity: ticket
        pool: c
        kind: drill
        outcome: incomplete
      exp_annotations:
        summary: drill of c ended incomplete
        description: The drill of c ended incomplete 10m 0s ago. Its report lists what is left to do.
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-incomplete.md
        dashboard: /d/arc-monitor-switches?var-pool=c
    - exp_labels:
        severity: ticket
        pool: d
        kind: overflow
        outcome: rolled-back
      exp_annotations:
        summary: overflow of d ended rolled-back
        description: The overflow of d ended rolled-back 10m 0s ago. Its report lists what is left to do.
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-incomplete.md
        dashboard: /d/arc-monitor-switches?var-pool=d
- name: ArcMonitorNeedsHuman
  interval: 1m
  input_series:
  - series: arc_monitor_pool_phase{pool="linux-x64",phase="stable",job="arc-monitor",instance="a:9630"}
    values: 1x4 stale _x20 1x20
  - series: arc_monitor_pool_phase{pool="linux-x64",phase="needs-human",job="arc-monitor",instance="a:9630"}
    values: _x4 1x15 stale
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorNeedsHuman
  - eval_time: 10m
    alertname: ArcMonitorNeedsHuman
    exp_alerts:
    - exp_labels:
        severity: page
        pool: linux-x64
      exp_annotations:
        summary: linux-x64 needs an operator
        description: 'arc-monitor has stopped moving linux-x64: it could not finish a switch, or another user or program keeps undoing it.'
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/needs-human.md
        dashboard: /d/arc-monitor-switches?var-pool=linux-x64
  - eval_time: 30m
    alertname: ArcMonitorNeedsHuman
- name: 'ArcMonitorGateNotAsWanted: GateNotAsDesired; neither one that another outranks nor one without a reaction'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="GateNotAsDesired",kind="member",subject="linux-x64@east-1",severity="page",reaction="alert",pool="linux-x64",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x4 1x59 stale
  - series: arc_monitor_finding{code="GateNotAsDesired",kind="member",subject="other",severity="page",reaction="alert",pool="linux-x64",cluster="east-1",rank="outranked",job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="UnevenLoad",kind="member",subject="linux-x64@east-1",severity="page",reaction="none",pool="linux-x64",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorGateNotAsWanted
  - eval_time: 4m
    alertname: ArcMonitorGateNotAsWanted
  - eval_time: 45m
    alertname: ArcMonitorGateNotAsWanted
    exp_alerts:
    - exp_labels:
        code: GateNotAsDesired
        kind: member
        subject: linux-x64@east-1
        severity: page
        reaction: alert
        pool: linux-x64
        cluster: east-1
      exp_annotations:
        summary: 'linux-x64@east-1: GateNotAsDesired'
        description: 'A gate of linux-x64@east-1 is not as desired (GateNotAsDesired): another user or program changes runner group access.'
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/gate-not-as-desired.md
        dashboard: /d/arc-monitor-switches?var-pool=linux-x64
  - eval_time: 70m
    alertname: ArcMonitorGateNotAsWanted
- name: 'ArcMonitorGateDiffers: not while a switch runs'
  interval: 1m
  input_series:
  - series: arc_monitor_gate_differs{pool="linux-x64",cluster="east-1",job="arc-monitor",instance="a:9630"}
    values: 0x4 1x60 0x40
  - series: arc_monitor_switch_running{pool="linux-x64",kind="failover",job="arc-monitor",instance="a:9630"}
    values: _x4 1x20 stale
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorGateDiffers
  - eval_time: 24m
    alertname: ArcMonitorGateDiffers
  - eval_time: 30m
    alertname: ArcMonitorGateDiffers
  - eval_time: 45m
    alertname: ArcMonitorGateDiffers
    exp_alerts:
    - exp_labels:
        severity: ticket
        pool: linux-x64
        cluster: east-1
      exp_annotations:
        summary: gate of linux-x64 in east-1 is not as desired
        description: The gate of linux-x64 in east-1 has not been as desired for 10 min, and no switch is running.
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/gate-differs.md
        dashboard: /d/arc-monitor-switches?var-pool=linux-x64
  - eval_time: 80m
    alertname: ArcMonitorGateDiffers
- name: ArcMonitorPausedLong
  interval: 1m
  input_series:
  - series: arc_monitor_pause_start_timestamp_seconds{pool="*",job="arc-monitor",instance="a:9630"}
    values: 0x300 stale
  alert_rule_test:
  - eval_time: 239m
    alertname: ArcMonitorPausedLong
  - eval_time: 241m
    alertname: ArcMonitorPausedLong
  - eval_time: 260m
    alertname: ArcMonitorPausedLong
    exp_alerts:
    - exp_labels:
        severity: ticket
        pool: '*'
      exp_annotations:
        summary: automation of * has been paused for 4h 20m 0s
        description: Automation of * (* is every pool) has been paused for 4h 20m 0s. There is no automatic failover meanwhile.
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/paused-long.md
        dashboard: /d/arc-monitor-switches
  - eval_time: 310m
    alertname: ArcMonitorPausedLong
- name: ArcMonitorKillSwitch
  interval: 1m
  input_series:
  - series: arc_monitor_kill_switch{job="arc-monitor",instance="a:9630"}
    values: 0x4 1x20 0x20
  alert_rule_test:
  - eval_time: 7m
    alertname: ArcMonitorKillSwitch
  - eval_time: 15m
    alertname: ArcMonitorKillSwitch
    exp_alerts:
    - exp_labels:
        severity: ticket
      exp_annotations:
        summary: the kill switch of arc-monitor is on
        description: There is no failover, drain or resume, automatic or by command, until the kill switch file is removed.
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/kill-switch.md
        dashboard: /d/arc-monitor-switches
  - eval_time: 30m
    alertname: ArcMonitorKillSwitch
- name: ArcMonitorFenceOverdue
  interval: 1m
  input_series:
  - series: arc_monitor_fence_end_timestamp_seconds{pool="linux-x64",cluster="east-1",kind="drain",job="arc-monitor",instance="a:9630"}
    values: 600x50 stale
  alert_rule_test:
  - eval_time: 28m
    alertname: ArcMonitorFenceOverdue
  - eval_time: 40m
    alertname: ArcMonitorFenceOverdue
    exp_alerts:
    - exp_labels:
        severity: ticket
        pool: linux-x64
        cluster: east-1
        kind: drain
      exp_annotations:
        summary: linux-x64 in east-1 should be open again
        description: The drain of linux-x64 in east-1 was to end 30m 0s ago, but its gate is still shut. arc-monitor explain shows what prevents opening it.
        runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/fence-overdue.md
        dashboard: /d/arc-monitor-switches?var-pool=linux-x64
  - eval_time: 55m
    alertname: ArcMonitorFenceOverdue
