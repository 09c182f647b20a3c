# promtool test rules alerts/tests/arc-monitor-fleet.yaml: each alert is inactive, then fires, then resolves.
rule_files:
- ../arc-monitor.rules.yaml
evaluation_interval: 1m
tests:
- name: 'ArcMonitorSameFaultEverywhere: ConflictEverywhere fires, unless it is outranked or has no reaction'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="ConflictEverywhere",kind="pool",subject="linux-x64",severity="page",reaction="hold",pool="linux-x64",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x4 1x59 stale
  - series: arc_monitor_finding{code="ConflictEverywhere",kind="pool",subject="other",severity="page",reaction="hold",pool="other",rank="outranked",job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="UnevenLoad",kind="pool",subject="linux-x64",severity="page",reaction="none",pool="linux-x64",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorSameFaultEverywhere
  - eval_time: 4m
    alertname: ArcMonitorSameFaultEverywhere
  - eval_time: 45m
    alertname: ArcMonitorSameFaultEverywhere
    exp_alerts:
    - exp_labels:
        code: ConflictEverywhere
        kind: pool
        subject: linux-x64
        severity: page
        reaction: hold
        pool: linux-x64
      exp_annotations:
        summary: 'linux-x64: ConflictEverywhere'
        description: The problem affects linux-x64 in most or all of its clusters, so failover won't help.
        runbook_url: http://localhost:9630/docs/runbooks/conflict-everywhere.md
        dashboard: /d/arc-monitor-fleet?var-pool=linux-x64
  - eval_time: 70m
    alertname: ArcMonitorSameFaultEverywhere
- name: 'ArcMonitorAccessDenied: ClusterAccessDenied fires, unless it is outranked or has no reaction'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="ClusterAccessDenied",kind="cluster",subject="east-1",severity="ticket",reaction="hold",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x4 1x59 stale
  - series: arc_monitor_finding{code="ClusterAccessDenied",kind="cluster",subject="other",severity="ticket",reaction="hold",cluster="other",rank="outranked",job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="UnevenLoad",kind="cluster",subject="east-1",severity="ticket",reaction="none",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorAccessDenied
  - eval_time: 4m
    alertname: ArcMonitorAccessDenied
  - eval_time: 45m
    alertname: ArcMonitorAccessDenied
    exp_alerts:
    - exp_labels:
        code: ClusterAccessDenied
        kind: cluster
        subject: east-1
        severity: ticket
        reaction: hold
        cluster: east-1
      exp_annotations:
        summary: arc-monitor is denied access to east-1
        description: arc-monitor can't monitor east-1 (cluster). Check its credentials and permissions.
        runbook_url: http://localhost:9630/docs/runbooks/cluster-access-denied.md
        dashboard: /d/arc-monitor-fleet?&var-cluster=east-1
  - eval_time: 70m
    alertname: ArcMonitorAccessDenied
- name: 'ArcMonitorRegionFailed: ControllerDown fires, unless it is outranked or has no reaction'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="ControllerDown",kind="cluster",subject="east-1",severity="page",reaction="switch-cluster",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x4 1x59 stale
  - series: arc_monitor_finding{code="ControllerDown",kind="cluster",subject="other",severity="page",reaction="switch-cluster",cluster="other",rank="outranked",job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="UnevenLoad",kind="cluster",subject="east-1",severity="page",reaction="none",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorRegionFailed
  - eval_time: 4m
    alertname: ArcMonitorRegionFailed
  - eval_time: 45m
    alertname: ArcMonitorRegionFailed
    exp_alerts:
    - exp_labels:
        code: ControllerDown
        kind: cluster
        subject: east-1
        severity: page
        reaction: switch-cluster
        cluster: east-1
      exp_annotations:
        summary: Cluster east-1 is down (ControllerDown)
        description: Jobs aren't starting in east-1 (ControllerDown). Run `arc-monitor explain east-1` for details.
        runbook_url: http://localhost:9630/docs/runbooks/controller-down.md
        dashboard: /d/arc-monitor-fleet?&var-cluster=east-1
  - eval_time: 70m
    alertname: ArcMonitorRegionFailed
- name: 'ArcMonitorRegionFailed: ClusterUnreachable fires only with stuck jobs'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="ClusterUnreachable",kind="cluster",subject="east-1",severity="page",reaction="switch-cluster",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x10
  - series: arc_monitor_finding{code="ClusterUnreachable",kind="cluster",subject="other",severity="page",reaction="hold",cluster="other",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x10
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorRegionFailed
    exp_alerts:
    - exp_labels:
        code: ClusterUnreachable
        kind: cluster
        subject: east-1
        severity: page
        reaction: switch-cluster
        cluster: east-1
      exp_annotations:
        summary: Cluster east-1 is down (ClusterUnreachable)
        description: Jobs aren't starting in east-1 (ClusterUnreachable). Run `arc-monitor explain east-1` for details.
        runbook_url: http://localhost:9630/docs/runbooks/cluster-unreachable.md
        dashboard: /d/arc-monitor-fleet?&var-cluster=east-1
- name: 'ArcMonitorClusterUnreachable: ClusterUnreachable fires, unless it is outranked or has no reaction'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="ClusterUnreachable",kind="cluster",subject="east-1",severity="ticket",reaction="hold",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x4 1x59 stale
  - series: arc_monitor_finding{code="ClusterUnreachable",kind="cluster",subject="other",severity="ticket",reaction="hold",cluster="other",rank="outranked",job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="UnevenLoad",kind="cluster",subject="east-1",severity="ticket",reaction="none",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorClusterUnreachable
  - eval_time: 4m
    alertname: ArcMonitorClusterUnreachable
  - eval_time: 45m
    alertname: ArcMonitorClusterUnreachable
    exp_alerts:
    - exp_labels:
        code: ClusterUnreachable
        kind: cluster
        subject: east-1
        severity: ticket
        reaction: hold
        cluster: east-1
      exp_annotations:
        summary: Cluster east-1 is unreachable
        description: arc-monitor can't reach the Kubernetes API in east-1. GitHub shows no sign that the cluster is down.
        runbook_url: http://localhost:9630/docs/runbooks/cluster-unreachable.md
        dashboard: /d/arc-monitor-fleet?&var-cluster=east-1
  - eval_time: 70m
    alertname: ArcMonitorClusterUnreachable
- name: 'ArcMonitorMemberFailed: CredentialsRejected fires, unless it is outranked or has no reaction'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="CredentialsRejected",kind="member",subject="linux-x64@east-1",severity="page",reaction="switch-member",pool="linux-x64",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x4 1x59 stale
  - series: arc_monitor_finding{code="CredentialsRejected",kind="member",subject="other",severity="page",reaction="switch-member",pool="linux-x64",cluster="east-1",rank="outranked",job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="UnevenLoad",kind="member",subject="linux-x64@east-1",severity="page",reaction="none",pool="linux-x64",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorMemberFailed
  - eval_time: 4m
    alertname: ArcMonitorMemberFailed
  - eval_time: 45m
    alertname: ArcMonitorMemberFailed
    exp_alerts:
    - exp_labels:
        code: CredentialsRejected
        kind: member
        subject: linux-x64@east-1
        severity: page
        reaction: switch-member
        pool: linux-x64
        cluster: east-1
      exp_annotations:
        summary: linux-x64@east-1 is down (CredentialsRejected)
        description: linux-x64@east-1 can't run jobs (CredentialsRejected). Run `arc-monitor explain linux-x64@east-1` for details.
        runbook_url: http://localhost:9630/docs/runbooks/credentials-rejected.md
        dashboard: /d/arc-monitor-fleet?var-pool=linux-x64&var-cluster=east-1
  - eval_time: 70m
    alertname: ArcMonitorMemberFailed
- name: 'ArcMonitorSessionConflict: DuplicateScaleSet fires, unless it is outranked or has no reaction'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="DuplicateScaleSet",kind="member",subject="linux-x64@east-1",severity="ticket",reaction="alert",pool="linux-x64",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x4 1x59 stale
  - series: arc_monitor_finding{code="DuplicateScaleSet",kind="member",subject="other",severity="ticket",reaction="alert",pool="linux-x64",cluster="east-1",rank="outranked",job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="UnevenLoad",kind="member",subject="linux-x64@east-1",severity="ticket",reaction="none",pool="linux-x64",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorSessionConflict
  - eval_time: 4m
    alertname: ArcMonitorSessionConflict
  - eval_time: 45m
    alertname: ArcMonitorSessionConflict
    exp_alerts:
    - exp_labels:
        code: DuplicateScaleSet
        kind: member
        subject: linux-x64@east-1
        severity: ticket
        reaction: alert
        pool: linux-x64
        cluster: east-1
      exp_annotations:
        summary: 'linux-x64@east-1: session conflict (DuplicateScaleSet)'
        description: GitHub allows only one session per scale set, and the session for linux-x64@east-1 is held by another listener (DuplicateScaleSet). That listener may already have stopped.
        runbook_url: http://localhost:9630/docs/runbooks/duplicate-scale-set.md
        dashboard: /d/arc-monitor-fleet?var-pool=linux-x64&var-cluster=east-1
  - eval_time: 70m
    alertname: ArcMonitorSessionConflict
- name: 'ArcMonitorListenerCrashLoop: ListenerCrashLoop fires, unless it is outranked or has no reaction'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="ListenerCrashLoop",kind="member",subject="linux-x64@east-1",severity="page",reaction="switch-member",pool="linux-x64",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x4 1x59 stale
  - series: arc_monitor_finding{code="ListenerCrashLoop",kind="member",subject="other",severity="page",reaction="switch-member",pool="linux-x64",cluster="east-1",rank="outranked",job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="UnevenLoad",kind="member",subject="linux-x64@east-1",severity="page",reaction="none",pool="linux-x64",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorListenerCrashLoop
  - eval_time: 4m
    alertname: ArcMonitorListenerCrashLoop
  - eval_time: 45m
    alertname: ArcMonitorListenerCrashLoop
    exp_alerts:
    - exp_labels:
        code: ListenerCrashLoop
        kind: member
        subject: linux-x64@east-1
        severity: page
        reaction: switch-member
        pool: linux-x64
        cluster: east-1
      exp_annotations:
        summary: The listener for linux-x64@east-1 is crash-looping
        description: The listener pod for linux-x64@east-1 keeps being recreated. Its restartCount stays at 0 because ARC replaces the pod instead of restarting it.
        runbook_url: http://localhost:9630/docs/runbooks/listener-crash-loop.md
        dashboard: /d/arc-monitor-fleet?var-pool=linux-x64&var-cluster=east-1
  - eval_time: 70m
    alertname: ArcMonitorListenerCrashLoop
- name: 'ArcMonitorStandbyNotReady: StandbyNotReady fires, unless it is outranked or has no reaction'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="StandbyNotReady",kind="member",subject="linux-x64@east-1",severity="ticket",reaction="alert",pool="linux-x64",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x4 1x59 stale
  - series: arc_monitor_finding{code="StandbyNotReady",kind="member",subject="other",severity="ticket",reaction="alert",pool="linux-x64",cluster="east-1",rank="outranked",job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="UnevenLoad",kind="member",subject="linux-x64@east-1",severity="ticket",reaction="none",pool="linux-x64",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorStandbyNotReady
  - eval_time: 4m
    alertname: ArcMonitorStandbyNotReady
  - eval_time: 45m
    alertname: ArcMonitorStandbyNotReady
    exp_alerts:
    - exp_labels:
        code: StandbyNotReady
        kind: member
        subject: linux-x64@east-1
        severity: ticket
        reaction: alert
        pool: linux-x64
        cluster: east-1
      exp_annotations:
        summary: 'Standby not ready: linux-x64@east-1'
        description: Jobs are not affected, but failover to this standby isn't possible until it is fixed.
        runbook_url: http://localhost:9630/docs/runbooks/standby-not-ready.md
        dashboard: /d/arc-monitor-fleet?var-pool=linux-x64&var-cluster=east-1
  - eval_time: 70m
    alertname: ArcMonitorStandbyNotReady
- name: 'ArcMonitorFinding: RunnerGroupMissing fires, unless it is outranked or has no reaction'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="RunnerGroupMissing",kind="member",subject="linux-x64@east-1",severity="ticket",reaction="hold",pool="linux-x64",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x4 1x59 stale
  - series: arc_monitor_finding{code="RunnerGroupMissing",kind="member",subject="other",severity="ticket",reaction="hold",pool="linux-x64",cluster="east-1",rank="outranked",job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="UnevenLoad",kind="member",subject="linux-x64@east-1",severity="ticket",reaction="none",pool="linux-x64",cluster="east-1",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorFinding
  - eval_time: 4m
    alertname: ArcMonitorFinding
  - eval_time: 45m
    alertname: ArcMonitorFinding
    exp_alerts:
    - exp_labels:
        code: RunnerGroupMissing
        kind: member
        subject: linux-x64@east-1
        severity: ticket
        reaction: hold
        pool: linux-x64
        cluster: east-1
      exp_annotations:
        summary: 'linux-x64@east-1: RunnerGroupMissing'
        description: Run `arc-monitor explain linux-x64@east-1` for details on RunnerGroupMissing.
        runbook_url: http://localhost:9630/docs/runbooks/runner-group-missing.md
        dashboard: /d/arc-monitor-fleet?var-pool=linux-x64&var-cluster=east-1
  - eval_time: 70m
    alertname: ArcMonitorFinding
- name: 'ArcMonitorMemberFailed uses the text of the finding'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="RunnersPending",kind="member",subject="linux@eu-west",pool="linux",cluster="eu-west",severity="page",reaction="switch-member",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x20
  - series: arc_monitor_finding_text{code="RunnersPending",kind="member",subject="linux@eu-west",summary="Runners are not starting",sentence="40 jobs are queued.",runbook="runners-pending",job="arc-monitor",instance="a:9630"}
    values: 1x20
  alert_rule_test:
  - eval_time: 10m
    alertname: ArcMonitorMemberFailed
    exp_alerts:
    - exp_labels:
        code: RunnersPending
        kind: member
        subject: linux@eu-west
        pool: linux
        cluster: eu-west
        severity: page
        reaction: switch-member
      exp_annotations:
        summary: Runners are not starting
        description: 40 jobs are queued. linux@eu-west can't run jobs (RunnersPending). Run `arc-monitor explain linux@eu-west` for details.
        runbook_url: http://localhost:9630/docs/runbooks/runners-pending.md
        dashboard: /d/arc-monitor-fleet?var-pool=linux&var-cluster=eu-west
