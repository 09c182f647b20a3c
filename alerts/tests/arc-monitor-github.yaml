# promtool test rules alerts/tests/arc-monitor-github.yaml: each alert is inactive, then fires, then resolves.
rule_files:
- ../arc-monitor.rules.yaml
evaluation_interval: 1m
tests:
- name: 'ArcMonitorGitHubUnwell: GitHubUnwell fires, unless it is outranked or has no reaction'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="GitHubUnwell",kind="github",subject="acme",severity="page",reaction="hold",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x4 1x59 stale
  - series: arc_monitor_finding{code="GitHubUnwell",kind="github",subject="other",severity="page",reaction="hold",rank="outranked",job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="UnevenLoad",kind="github",subject="acme",severity="page",reaction="none",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorGitHubUnwell
  - eval_time: 4m
    alertname: ArcMonitorGitHubUnwell
  - eval_time: 45m
    alertname: ArcMonitorGitHubUnwell
    exp_alerts:
    - exp_labels:
        code: GitHubUnwell
        kind: github
        subject: acme
        severity: page
        reaction: hold
      exp_annotations:
        summary: GitHub is degraded (acme)
        description: The problem is on GitHub's side, not in your clusters.
        runbook_url: http://localhost:9630/docs/runbooks/github-unwell.md
        dashboard: /d/arc-monitor-github
  - eval_time: 70m
    alertname: ArcMonitorGitHubUnwell
- name: 'ArcMonitorBudgetLow: GitHubBudget fires, unless it is outranked or has no reaction'
  interval: 1m
  input_series:
  - series: arc_monitor_finding{code="GitHubBudget",kind="github",subject="acme",severity="ticket",reaction="hold",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: _x4 1x59 stale
  - series: arc_monitor_finding{code="GitHubBudget",kind="github",subject="other",severity="ticket",reaction="hold",rank="outranked",job="arc-monitor",instance="a:9630"}
    values: 1x100
  - series: arc_monitor_finding{code="UnevenLoad",kind="github",subject="acme",severity="ticket",reaction="none",rank="chosen",job="arc-monitor",instance="a:9630"}
    values: 1x100
  alert_rule_test:
  - eval_time: 3m
    alertname: ArcMonitorBudgetLow
  - eval_time: 4m
    alertname: ArcMonitorBudgetLow
  - eval_time: 45m
    alertname: ArcMonitorBudgetLow
    exp_alerts:
    - exp_labels:
        code: GitHubBudget
        kind: github
        subject: acme
        severity: ticket
        reaction: hold
      exp_annotations:
        summary: The GitHub rate limit for acme is almost exhausted
        description: arc-monitor is polling less often to save requests. Check whether another application is using the same token.
        runbook_url: http://localhost:9630/docs/runbooks/github-budget.md
        dashboard: /d/arc-monitor-github
  - eval_time: 70m
    alertname: ArcMonitorBudgetLow
- name: ArcMonitorBudgetShrinking
  interval: 1m
  input_series:
  - series: arc_monitor_github_rate_limit{connection="acme",job="arc-monitor",instance="a:9630"}
    values: 5000x90
  - series: arc_monitor_github_rate_limit_remaining{connection="acme",job="arc-monitor",instance="a:9630"}
    values: 4000x9 500x30 5000x40
  alert_rule_test:
  - eval_time: 5m
    alertname: ArcMonitorBudgetShrinking
  - eval_time: 15m
    alertname: ArcMonitorBudgetShrinking
  - eval_time: 30m
    alertname: ArcMonitorBudgetShrinking
    exp_alerts:
    - exp_labels:
        severity: ticket
        connection: acme
      exp_annotations:
        summary: Only 10% of the GitHub rate limit is left
        description: Only 10% of the hourly GitHub rate limit for acme is left. When it runs out, GitHub returns 403 and arc-monitor can no longer poll it.
        runbook_url: http://localhost:9630/docs/runbooks/budget-shrinking.md
        dashboard: /d/arc-monitor-github
  - eval_time: 60m
    alertname: ArcMonitorBudgetShrinking
- name: 'ArcMonitorJobsWait: the oldest job is older than the threshold'
  interval: 1m
  input_series:
  - series: arc_monitor_oldest_queued_job_age_seconds{connection="acme",label="linux",job="arc-monitor",instance="a:9630"}
    values: 0x9 0+60x20 0x60
  - series: arc_monitor_oldest_queued_job_age_seconds{connection="acme",label="gpu",job="arc-monitor",instance="a:9630"}
    values: 900x100
  - series: arc_monitor_queue_age_limit_seconds{connection="acme",label="linux",job="arc-monitor",instance="a:9630"}
    values: 300x100
  - series: arc_monitor_queue_age_limit_seconds{connection="acme",label="gpu",job="arc-monitor",instance="a:9630"}
    values: 960x100
  alert_rule_test:
  - eval_time: 19m
    alertname: ArcMonitorJobsWait
  - eval_time: 25m
    alertname: ArcMonitorJobsWait
    exp_alerts:
    - exp_labels:
        connection: acme
        label: linux
        severity: ticket
      exp_annotations:
        summary: linux jobs have been queued for up to 15m 0s
        description: The oldest linux job has been queued for 15m 0s. Run `arc-monitor explain` with a job's URL to find out why. If no other alert is firing, either all runners are busy or no monitored scale set matches these jobs.
        runbook_url: http://localhost:9630/docs/runbooks/jobs-wait.md
        dashboard: /d/arc-monitor-github
  - eval_time: 50m
    alertname: ArcMonitorJobsWait
