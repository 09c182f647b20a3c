# Alerts on what arc-monitor exports. Load it with Prometheus' rule_files; `promtool test rules alerts/tests/*.yaml` tests it.
#
# Severities mean what they say:
#   page    users wait or the standby is lost, and an operator can act now
#   ticket  to be repaired in working hours
#   info    worth knowing; goes to a channel
# Alerts for findings have the finding's severity.
#
# Alerts that explain others stay active for five minutes after they end: listeners and networks take that long to
# recover, and should not page one by one.
#
# Names and labels are those of the alerts that arc-monitor pushes to Alertmanager itself, so that both are grouped and
# arrive once.
groups:
  # Values for several alerts and panels, merged over replicas: those of the leader. Without a leader, those of all
  # replicas that can read enough; and those of blind replicas only if there are no others.
  - name: arc-monitor-recorded
    rules:
      - record: instance:arc_monitor_leader:rank
        expr: >-
          2 * max by (job, instance) (arc_monitor_leader)
          + on (job, instance) (max by (job, instance) (arc_monitor_observer_health) < bool 3)
      - record: instance:arc_monitor_leader:outranked
        expr: >-
          instance:arc_monitor_leader:rank
          < on (job) group_left max by (job) (instance:arc_monitor_leader:rank)
      - record: subject:arc_monitor_finding:max
        expr: >-
          max by (code, kind, subject, pool, cluster, severity, reaction)
          (arc_monitor_finding{rank="chosen", reaction!="none"}
          unless on (job, instance) instance:arc_monitor_leader:outranked)
      - record: pool_code:arc_monitor_block:max
        expr: max by (pool, code) (arc_monitor_block unless on (job, instance) instance:arc_monitor_leader:outranked)
      - record: pool_cluster:arc_monitor_switch_wanted:max
        expr: >-
          max by (pool, cluster) (arc_monitor_switch_wanted
          unless on (job, instance) instance:arc_monitor_leader:outranked)
      # The worst: a failure in one replica (2) comes before an unknown state in another (3).
      - record: pool_cluster:arc_monitor_member_health:max
        expr: >-
          max by (pool, cluster) (arc_monitor_member_health == 2
          unless on (job, instance) instance:arc_monitor_leader:outranked)
          or max by (pool, cluster) (arc_monitor_member_health
          unless on (job, instance) instance:arc_monitor_leader:outranked)
      - record: pool:arc_monitor_decision:max
        expr: max by (pool) (arc_monitor_decision unless on (job, instance) instance:arc_monitor_leader:outranked)

  # The daemon itself: whether it runs, reads enough and can store its state.
  - name: arc-monitor-self
    rules:
      - alert: ArcMonitorWatchdog
        expr: vector(1)
        labels:
          severity: info
        annotations:
          summary: 'arc-monitor alerting works'
          description: >-
            Always fires. Send it to a dead man's switch: when it stops, Prometheus or Alertmanager is down, and no other alert would arrive.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/watchdog.md
          dashboard: /d/arc-monitor-daemon
      - alert: ArcMonitorDown
        expr: absent(arc_monitor_build_info) or (time() - max(arc_monitor_cycle_timestamp_seconds) > 120)
        for: 2m
        labels:
          severity: page
        annotations:
          summary: 'arc-monitor is not running'
          description: >-
            No replica of arc-monitor has finished a cycle for two minutes: the clusters are not monitored, and there is no failover.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/down.md
          dashboard: /d/arc-monitor-daemon
      - alert: ArcMonitorNoLeader
        expr: max(arc_monitor_leader) == 0
        for: 3m
        labels:
          severity: page
        annotations:
          summary: 'no replica of arc-monitor leads'
          description: >-
            Replicas of arc-monitor run, but none holds the lease: faults are detected, but there is no failover.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/no-leader.md
          dashboard: /d/arc-monitor-daemon
      - alert: ArcMonitorLeaseStale
        expr: >-
          time() - (max by (instance) (arc_monitor_lease_last_success_timestamp_seconds)
          or max by (instance) (arc_monitor_start_timestamp_seconds)) > 300
          and on () max(arc_monitor_leader) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: '{{ $labels.instance }} has not reached the lease for {{ $value | humanizeDuration }}'
          description: >-
            Another replica leads. {{ $labels.instance }} does not know which one, so it would not take over, and it sends the leader's alerts a second time.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/lease-stale.md
          dashboard: /d/arc-monitor-daemon
      - alert: ArcMonitorCycleLate
        expr: max by (instance) (max_over_time(arc_monitor_cycle_late_seconds[5m])) > 7.5
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: 'arc-monitor is late'
          description: >-
            A cycle on {{ $labels.instance }} was {{ $value | humanizeDuration }} late. A late daemon makes no switch for a while; check its CPU.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/cycle-late.md
          dashboard: /d/arc-monitor-daemon
      - alert: ArcMonitorConfigReloadFailed
        expr: max by (instance) (arc_monitor_config_last_reload_successful) == 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: 'arc-monitor does not use its newest configuration'
          description: >-
            The configuration file that {{ $labels.instance }} read last is invalid. The previous one is in force, but a restart would fail. The log and arc-monitor status name the line.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/config-reload-failed.md
          dashboard: /d/arc-monitor-daemon
      - alert: ArcMonitorConfigDiffers
        expr: max by (instance) (arc_monitor_config_differences) > 0
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: 'the replicas of arc-monitor have different configurations'
          description: >-
            {{ $labels.instance }} has another configuration than the leader, or lacks the pool of a running switch. After a change of leader, pools may be handled differently or not at all. Its log and status page name the keys.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/config-differs.md
          dashboard: /d/arc-monitor-daemon
      - alert: ArcMonitorCredentialExpiring
        expr: >-
          min by (cluster) (arc_monitor_credential_expiry_timestamp_seconds) - time()
          < 0.2 * (min by (cluster) (arc_monitor_credential_expiry_timestamp_seconds) - max by (cluster) (arc_monitor_credential_start_timestamp_seconds))
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: 'the credential for {{ $labels.cluster }} ends soon'
          description: >-
            The token or certificate with which arc-monitor reads {{ $labels.cluster }} is good for {{ $value | humanizeDuration }} more. After that the state of the cluster is unknown, and no switch goes to or from it. Write a new one into its kubeconfig.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/credential-expiring.md
          dashboard: /d/arc-monitor-daemon
      - alert: ArcMonitorNotifyFailing
        expr: max by (instance, receiver) (arc_monitor_notify_pending) > 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: '{{ $labels.receiver }} does not receive alerts'
          description: >-
            {{ $labels.instance }} has {{ $value }} alerts that it could not deliver to {{ $labels.receiver }}. It retries each cycle.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/notify-failing.md
          dashboard: /d/arc-monitor-daemon
      - alert: ArcMonitorRecordingStale
        expr: >-
          time() - (max by (instance) (arc_monitor_recording_last_success_timestamp_seconds)
          or max by (instance) (arc_monitor_start_timestamp_seconds)
          and max by (instance) (arc_monitor_recording_failures_total)) > 300
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: 'the flight recording of {{ $labels.instance }} has stopped'
          description: >-
            Nothing was recorded for {{ $value | humanizeDuration }}. Monitoring and switching continue, but a switch in this time can't be replayed, and its report has no plots.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/recording-stale.md
          dashboard: /d/arc-monitor-daemon
      - alert: ArcMonitorClockSkew
        expr: max by (connection) (abs(arc_monitor_clock_skew_seconds)) > 30
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: 'clock differs from GitHub by {{ $value | humanizeDuration }}'
          description: >-
            The clock of arc-monitor and that of GitHub ({{ $labels.connection }}) differ by {{ $value | humanizeDuration }}. Ages and tokens are unreliable; check NTP.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/clock-skew.md
          dashboard: /d/arc-monitor-daemon
      - alert: ArcMonitorPollStale
        expr: >-
          time() - (max by (target) (arc_monitor_poll_last_success_timestamp_seconds)
          or max by (target) (arc_monitor_polls_total) * 0 + scalar(max(arc_monitor_start_timestamp_seconds))) > 600
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: '{{ $labels.target }} has not been polled with success for {{ $value | humanizeDuration }}'
          description: >-
            Polls of {{ $labels.target }} have failed for {{ $value | humanizeDuration }}. Its state is unknown, which blocks switches.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/poll-stale.md
          dashboard: /d/arc-monitor-daemon
      # Only what was read an hour ago: rights that were never given are a choice. A target without any good poll has
      # alerts of its own.
      - alert: ArcMonitorSourceUnreadable
        expr: >-
          (max by (source, part) (arc_monitor_gap)
          and on (source) label_replace(arc_monitor_poll_last_success_timestamp_seconds offset 1h, "source", "$1", "target", "(.*)")
          unless on (source, part) arc_monitor_gap offset 1h
          or max by (source, part) (arc_monitor_gap) and on (source, part) ALERTS{alertname="ArcMonitorSourceUnreadable"})
          unless on (source) label_replace(time() - max by (target) (arc_monitor_poll_last_success_timestamp_seconds) > 300, "source", "$1", "target", "(.*)")
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: 'arc-monitor can''t read {{ $labels.part }} of {{ $labels.source }} any more'
          description: >-
            arc-monitor could read {{ $labels.part }} of {{ $labels.source }} an hour ago and can not now. This is about monitoring: runners may be well. What is not read counts as unknown, and a switch that needs it does not begin.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/source-unreadable.md
          dashboard: /d/arc-monitor-daemon
      - alert: ArcMonitorObserverBlind
        expr: 'subject:arc_monitor_finding:max{code="ObserverBlind"} > 0'
        for: 1m
        keep_firing_for: 5m
        annotations:
          summary: '{{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.summary }}{{ else }}arc-monitor can''t read enough to act{{ end }}'
          description: >-
            {{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.sentence }} {{ end }}arc-monitor can't rely on its own readings: too few sources answer. It makes no switch until they do.
          runbook_url: 'https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/{{ $labels.code | reReplaceAll "GitHub" "Github" | reReplaceAll "([a-z])([A-Z])" "$1-$2" | toLower }}.md'
          dashboard: /d/arc-monitor-daemon
      - alert: ArcMonitorFollowerBlind
        expr: >-
          max by (code, kind, subject, reaction)
          (arc_monitor_finding{rank="chosen", code="ObserverBlind"} and on (job, instance) instance:arc_monitor_leader:outranked) > 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: 'a follower of arc-monitor can''t read enough'
          description: >-
            Another replica leads and works. If this one had to take over, it would make no switch.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/follower-blind.md
          dashboard: /d/arc-monitor-daemon
      - alert: ArcMonitorStoreUnwritable
        expr: 'subject:arc_monitor_finding:max{code="StoreUnwritable"} > 0'
        for: 1m
        annotations:
          summary: '{{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.summary }}{{ else }}the store is not writable{{ end }}'
          description: >-
            {{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.sentence }} {{ end }}A switch is stored before it starts, so none can start. Check the disk of the store.
          runbook_url: 'https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/{{ $labels.code | reReplaceAll "GitHub" "Github" | reReplaceAll "([a-z])([A-Z])" "$1-$2" | toLower }}.md'
          dashboard: /d/arc-monitor-daemon

  # GitHub.
  - name: arc-monitor-github
    rules:
      - alert: ArcMonitorGitHubUnwell
        expr: 'subject:arc_monitor_finding:max{code="GitHubUnwell"} > 0'
        for: 1m
        keep_firing_for: 5m
        annotations:
          summary: '{{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.summary }}{{ else }}GitHub ({{ $labels.subject }}) has a fault{{ end }}'
          description: >-
            {{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.sentence }} {{ end }}The fault is at GitHub, not in the clusters. Every switch is blocked; a failover would not help.
          runbook_url: 'https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/{{ $labels.code | reReplaceAll "GitHub" "Github" | reReplaceAll "([a-z])([A-Z])" "$1-$2" | toLower }}.md'
          dashboard: /d/arc-monitor-github
      - alert: ArcMonitorBudgetLow
        expr: 'subject:arc_monitor_finding:max{code="GitHubBudget"} > 0'
        for: 5m
        annotations:
          summary: '{{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.summary }}{{ else }}GitHub rate limit of {{ $labels.subject }} is nearly used up{{ end }}'
          description: >-
            {{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.sentence }} {{ end }}Monitoring slows down to keep a reserve for switches. Another program may use the same token.
          runbook_url: 'https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/{{ $labels.code | reReplaceAll "GitHub" "Github" | reReplaceAll "([a-z])([A-Z])" "$1-$2" | toLower }}.md'
          dashboard: /d/arc-monitor-github
      - alert: ArcMonitorBudgetShrinking
        expr: min by (connection) (arc_monitor_github_rate_limit_remaining) / min by (connection) (arc_monitor_github_rate_limit) < 0.2
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: '{{ $value | humanizePercentage }} of the GitHub rate limit is left'
          description: >-
            Of the requests that GitHub allows {{ $labels.connection }} per hour, {{ $value | humanizePercentage }} are left. When none is left, GitHub answers 403 and arc-monitor can't read anything.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/budget-shrinking.md
          dashboard: /d/arc-monitor-github

  # Clusters and pools. The label `code` names the finding, whose runbook is linked.
  - name: arc-monitor-fleet
    rules:
      - alert: ArcMonitorJobsWait
        expr: >-
          max by (connection, label) (arc_monitor_oldest_queued_job_age_seconds)
          > on (connection, label) max by (connection, label) (arc_monitor_queue_age_limit_seconds)
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: 'jobs for {{ $labels.label }} have been waiting for {{ $value | humanizeDuration }}'
          description: >-
            The oldest job for {{ $labels.label }} has been waiting for a runner for {{ $value | humanizeDuration }}. Run arc-monitor explain with the address of a job to learn why it waits. Other alerts name the fault. If there is none, every runner is busy, or no monitored scale set takes these jobs.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/jobs-wait.md
          dashboard: /d/arc-monitor-github
      - alert: ArcMonitorSameFaultEverywhere
        expr: 'subject:arc_monitor_finding:max{code=~"ConflictEverywhere|CredentialsRejectedEverywhere|NoHealthyMember|SameFaultEverywhere"} > 0'
        for: 1m
        annotations:
          summary: '{{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.summary }}{{ else }}{{ $labels.subject }}: {{ $labels.code }}{{ end }}'
          description: >-
            {{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.sentence }} {{ end }}The same fault is in most or all members of {{ $labels.subject }}, so a switch would not help and none is made.
          runbook_url: 'https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/{{ $labels.code | reReplaceAll "GitHub" "Github" | reReplaceAll "([a-z])([A-Z])" "$1-$2" | toLower }}.md'
          dashboard: /d/arc-monitor-fleet?{{ with $labels.pool }}var-pool={{ . | urlquery }}{{ end }}{{ with $labels.cluster }}&var-cluster={{ . | urlquery }}{{ end }}
      - alert: ArcMonitorAccessDenied
        expr: 'subject:arc_monitor_finding:max{code=~"ClusterAccessDenied|GitHubAccessDenied"} > 0'
        for: 2m
        annotations:
          summary: '{{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.summary }}{{ else }}{{ $labels.subject }} refuses the daemon''s credentials{{ end }}'
          description: >-
            {{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.sentence }} {{ end }}The daemon's token or permissions are not sufficient for {{ $labels.kind }} {{ $labels.subject }}. Its state is unknown.
          runbook_url: 'https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/{{ $labels.code | reReplaceAll "GitHub" "Github" | reReplaceAll "([a-z])([A-Z])" "$1-$2" | toLower }}.md'
          dashboard: /d/arc-monitor-fleet?{{ with $labels.pool }}var-pool={{ . | urlquery }}{{ end }}{{ with $labels.cluster }}&var-cluster={{ . | urlquery }}{{ end }}
      - alert: ArcMonitorRegionFailed
        expr: 'subject:arc_monitor_finding:max{code=~"ControlPlaneOverloaded|ControllerDown|RegionDark"} > 0'
        for: 1m
        annotations:
          summary: '{{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.summary }}{{ else }}cluster {{ $labels.subject }} has failed ({{ $labels.code }}){{ end }}'
          description: >-
            {{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.sentence }} {{ end }}Cluster {{ $labels.subject }} starts no jobs: {{ $labels.code }}. Its pools move if their policy allows it; see `arc-monitor explain {{ $labels.subject }}`.
          runbook_url: 'https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/{{ $labels.code | reReplaceAll "GitHub" "Github" | reReplaceAll "([a-z])([A-Z])" "$1-$2" | toLower }}.md'
          dashboard: /d/arc-monitor-fleet?{{ with $labels.pool }}var-pool={{ . | urlquery }}{{ end }}{{ with $labels.cluster }}&var-cluster={{ . | urlquery }}{{ end }}
      - alert: ArcMonitorClusterUnreachable
        expr: 'subject:arc_monitor_finding:max{code="ClusterUnreachable"} > 0'
        for: 5m
        annotations:
          summary: '{{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.summary }}{{ else }}cluster {{ $labels.subject }} can''t be reached{{ end }}'
          description: >-
            {{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.sentence }} {{ end }}The API of cluster {{ $labels.subject }} does not answer arc-monitor. GitHub does not show that the cluster has failed, so there is no failover for this alone.
          runbook_url: 'https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/{{ $labels.code | reReplaceAll "GitHub" "Github" | reReplaceAll "([a-z])([A-Z])" "$1-$2" | toLower }}.md'
          dashboard: /d/arc-monitor-fleet?{{ with $labels.pool }}var-pool={{ . | urlquery }}{{ end }}{{ with $labels.cluster }}&var-cluster={{ . | urlquery }}{{ end }}
      - alert: ArcMonitorMemberFailed
        expr: 'subject:arc_monitor_finding:max{code=~"CredentialsRejected|ListenerNotStarting|ListenerPodMissing|ListenerSilent|MaxRunnersZero|RunnersOffline|RunnersPending|ScaleSetGone|ScaleSetMissing|ScaleSetOutdated"} > 0'
        for: 2m
        annotations:
          summary: '{{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.summary }}{{ else }}{{ $labels.subject }} has failed ({{ $labels.code }}){{ end }}'
          description: >-
            {{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.sentence }} {{ end }}{{ $labels.subject }} can't serve jobs: {{ $labels.code }}. See `arc-monitor explain {{ $labels.subject }}`.
          runbook_url: 'https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/{{ $labels.code | reReplaceAll "GitHub" "Github" | reReplaceAll "([a-z])([A-Z])" "$1-$2" | toLower }}.md'
          dashboard: /d/arc-monitor-fleet?{{ with $labels.pool }}var-pool={{ . | urlquery }}{{ end }}{{ with $labels.cluster }}&var-cluster={{ . | urlquery }}{{ end }}
      - alert: ArcMonitorSessionConflict
        expr: 'subject:arc_monitor_finding:max{code=~"DuplicateScaleSet|OrphanListener|SessionStuck|SharedScaleSetId|StaleSession"} > 0'
        for: 2m
        annotations:
          summary: '{{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.summary }}{{ else }}{{ $labels.subject }}: session conflict ({{ $labels.code }}){{ end }}'
          description: >-
            {{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.sentence }} {{ end }}Two listeners compete for the one session that GitHub allows a scale set, or a stopped one still holds it: {{ $labels.code }} at {{ $labels.subject }}. A failover does not resolve a conflict.
          runbook_url: 'https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/{{ $labels.code | reReplaceAll "GitHub" "Github" | reReplaceAll "([a-z])([A-Z])" "$1-$2" | toLower }}.md'
          dashboard: /d/arc-monitor-fleet?{{ with $labels.pool }}var-pool={{ . | urlquery }}{{ end }}{{ with $labels.cluster }}&var-cluster={{ . | urlquery }}{{ end }}
      - alert: ArcMonitorListenerCrashLoop
        expr: 'subject:arc_monitor_finding:max{code="ListenerCrashLoop"} > 0'
        for: 2m
        annotations:
          summary: '{{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.summary }}{{ else }}listener of {{ $labels.subject }} restarts again and again{{ end }}'
          description: >-
            {{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.sentence }} {{ end }}The listener pod of {{ $labels.subject }} is recreated again and again; its restartCount stays 0, because ARC deletes the pod and creates a new one.
          runbook_url: 'https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/{{ $labels.code | reReplaceAll "GitHub" "Github" | reReplaceAll "([a-z])([A-Z])" "$1-$2" | toLower }}.md'
          dashboard: /d/arc-monitor-fleet?{{ with $labels.pool }}var-pool={{ . | urlquery }}{{ end }}{{ with $labels.cluster }}&var-cluster={{ . | urlquery }}{{ end }}
      - alert: ArcMonitorStandbyNotReady
        expr: 'subject:arc_monitor_finding:max{code="StandbyNotReady"} > 0'
        for: 30m
        annotations:
          summary: '{{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.summary }}{{ else }}{{ $labels.subject }} could not take over{{ end }}'
          description: >-
            {{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.sentence }} {{ end }}Users are not affected, but there is no target if the active member fails.
          runbook_url: 'https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/{{ $labels.code | reReplaceAll "GitHub" "Github" | reReplaceAll "([a-z])([A-Z])" "$1-$2" | toLower }}.md'
          dashboard: /d/arc-monitor-fleet?{{ with $labels.pool }}var-pool={{ . | urlquery }}{{ end }}{{ with $labels.cluster }}&var-cluster={{ . | urlquery }}{{ end }}
      - alert: ArcMonitorFinding
        expr: 'subject:arc_monitor_finding:max{code!~"BothOpen|ClusterAccessDenied|ClusterUnreachable|ConflictEverywhere|ControlPlaneOverloaded|ControllerDown|CredentialsRejected|CredentialsRejectedEverywhere|DuplicateScaleSet|FencedMemberServing|GateNotAsDesired|GitHubAccessDenied|GitHubBudget|GitHubUnwell|ListenerCrashLoop|ListenerNotStarting|ListenerPodMissing|ListenerSilent|MaxRunnersZero|NoHealthyMember|ObserverBlind|OrphanListener|RegionDark|RunnersOffline|RunnersPending|SameFaultEverywhere|ScaleSetGone|ScaleSetMissing|ScaleSetOutdated|SessionStuck|SharedScaleSetId|StaleSession|StandbyNotReady|StoreUnwritable"} > 0'
        for: 5m
        annotations:
          summary: '{{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.summary }}{{ else }}{{ $labels.subject }}: {{ $labels.code }}{{ end }}'
          description: >-
            {{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.sentence }} {{ end }}arc-monitor found {{ $labels.code }} at {{ $labels.kind }} {{ $labels.subject }}; it asks for {{ $labels.reaction }}.
          runbook_url: 'https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/{{ $labels.code | reReplaceAll "GitHub" "Github" | reReplaceAll "([a-z])([A-Z])" "$1-$2" | toLower }}.md'
          dashboard: /d/arc-monitor-fleet?{{ with $labels.pool }}var-pool={{ . | urlquery }}{{ end }}{{ with $labels.cluster }}&var-cluster={{ . | urlquery }}{{ end }}

  # Decisions and switches.
  - name: arc-monitor-switches
    rules:
      - alert: ArcMonitorSwitchBlocked
        expr: >-
          pool_cluster:arc_monitor_switch_wanted:max == 1
          and on (pool) pool_code:arc_monitor_block:max{code!~"ask-first|mode-observe|not-confirmed|quiet-start|switch-running"} == 1
          unless on (pool) pool_code:arc_monitor_block:max{code=~"no-user-impact|not-confirmed"} == 1
        for: 2m
        labels:
          severity: page
        annotations:
          summary: '{{ $labels.pool }} needs a switch that is blocked'
          description: >-
            A switch of {{ $labels.pool }} is needed and blocked by{{ range printf "arc_monitor_block{pool=%q}" $labels.pool | query }} {{ .Labels.code }}{{ end }}. Users wait meanwhile.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-blocked.md
          dashboard: /d/arc-monitor-switches?var-pool={{ $labels.pool | urlquery }}
      - alert: ArcMonitorSwitchWanted
        expr: >-
          pool_cluster:arc_monitor_switch_wanted:max == 1
          and on (pool) pool_code:arc_monitor_block:max{code="mode-observe"} == 1
          unless on (pool) pool_code:arc_monitor_block:max{code=~"no-user-impact|not-confirmed"} == 1
        for: 1m
        labels:
          severity: page
        annotations:
          summary: '{{ $labels.pool }} needs a switch; its mode is observe'
          description: >-
            A switch of {{ $labels.pool }} is needed, and its mode is observe: an operator has to make it. See `arc-monitor explain {{ $labels.pool }}`.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-wanted.md
          dashboard: /d/arc-monitor-switches?var-pool={{ $labels.pool | urlquery }}
      - alert: ArcMonitorSwitchProposed
        expr: pool_cluster:arc_monitor_switch_wanted:max == 1 and on (pool) pool:arc_monitor_decision:max == 3
        for: 0m
        labels:
          severity: page
        annotations:
          summary: 'a switch of {{ $labels.pool }} waits for approval'
          description: >-
            A switch of {{ $labels.pool }} is proposed; the proposal expires by itself. `arc-monitor explain {{ $labels.pool }}` shows why, `approve` or `deny` answers it.{{ with printf "arc_monitor_proposal_info{pool=%q}" $labels.pool | query }} Its id is {{ . | first | label "proposal" }}.{{ end }}
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-proposed.md
          dashboard: /d/arc-monitor-switches?var-pool={{ $labels.pool | urlquery }}
      - alert: ArcMonitorSwitchRunning
        expr: max by (pool, kind) (arc_monitor_switch_running{kind!~"(overflow|shed)(-end)?"}) == 1
        for: 0m
        labels:
          severity: info
        annotations:
          summary: '{{ $labels.kind }} of {{ $labels.pool }} is running'
          description: >-
            A {{ $labels.kind }} of {{ $labels.pool }} has begun. The status page shows its steps.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-running.md
          dashboard: /d/arc-monitor-switches?var-pool={{ $labels.pool | urlquery }}
      - alert: ArcMonitorSwitchTooLong
        expr: time() - max by (pool, kind) (arc_monitor_switch_start_timestamp_seconds) > 1800
        for: 1m
        labels:
          severity: '{{ if match "^(drill|overflow|overflow-end|shed|shed-end)$" $labels.kind }}ticket{{ else }}page{{ end }}'
        annotations:
          summary: '{{ $labels.kind }} of {{ $labels.pool }} has been running for {{ $value | humanizeDuration }}'
          description: >-
            The {{ $labels.kind }} of {{ $labels.pool }} has not ended; it has been running for {{ $value | humanizeDuration }}.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-too-long.md
          dashboard: /d/arc-monitor-switches?var-pool={{ $labels.pool | urlquery }}
      - alert: ArcMonitorSwitchIncomplete
        expr: time() - max by (pool, kind, outcome) (arc_monitor_last_switch_end_timestamp_seconds{outcome!="done"}) < 3600
        for: 0m
        labels:
          # A ticket for drills and routine switches, and for a planned move that no job followed.
          severity: '{{ if or (match "^(drill|overflow|overflow-end|shed|shed-end)$" $labels.kind) (and (ne $labels.kind "failover") (eq $labels.outcome "incomplete")) }}ticket{{ else }}page{{ end }}'
        annotations:
          summary: '{{ $labels.kind }} of {{ $labels.pool }} ended {{ $labels.outcome }}'
          description: >-
            The {{ $labels.kind }} of {{ $labels.pool }} ended {{ $labels.outcome }} {{ $value | humanizeDuration }} ago. Its report lists what is left to do.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/switch-incomplete.md
          dashboard: /d/arc-monitor-switches?var-pool={{ $labels.pool | urlquery }}
      - alert: ArcMonitorNeedsHuman
        expr: max by (pool) (arc_monitor_pool_phase{phase="needs-human"}) == 1
        for: 0m
        labels:
          severity: page
        annotations:
          summary: '{{ $labels.pool }} needs an operator'
          description: >-
            arc-monitor has stopped moving {{ $labels.pool }}: it could not finish a switch, or another user or program keeps undoing it.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/needs-human.md
          dashboard: /d/arc-monitor-switches?var-pool={{ $labels.pool | urlquery }}
      - alert: ArcMonitorGateNotAsWanted
        expr: 'subject:arc_monitor_finding:max{code=~"BothOpen|FencedMemberServing|GateNotAsDesired"} > 0'
        for: 2m
        annotations:
          summary: '{{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.summary }}{{ else }}{{ $labels.subject }}: {{ $labels.code }}{{ end }}'
          description: >-
            {{ with query (printf "arc_monitor_finding_text{code=%q,kind=%q,subject=%q}" $labels.code $labels.kind $labels.subject) }}{{ (first .).Labels.sentence }} {{ end }}A gate of {{ $labels.subject }} is not as desired ({{ $labels.code }}): another user or program changes runner group access.
          runbook_url: 'https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/{{ $labels.code | reReplaceAll "GitHub" "Github" | reReplaceAll "([a-z])([A-Z])" "$1-$2" | toLower }}.md'
          dashboard: /d/arc-monitor-switches?var-pool={{ $labels.pool | urlquery }}
      - alert: ArcMonitorGateDiffers
        expr: max by (pool, cluster) (arc_monitor_gate_differs) == 1 unless on (pool) max by (pool) (arc_monitor_switch_running) == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: 'gate of {{ $labels.pool }} in {{ $labels.cluster }} is not as desired'
          description: >-
            The gate of {{ $labels.pool }} in {{ $labels.cluster }} has not been as desired for 10 min, and no switch is running.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/gate-differs.md
          dashboard: /d/arc-monitor-switches?var-pool={{ $labels.pool | urlquery }}
      - alert: ArcMonitorPausedLong
        expr: time() - max by (pool) (arc_monitor_pause_start_timestamp_seconds) > 4 * 3600
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: 'automation of {{ $labels.pool }} has been paused for {{ $value | humanizeDuration }}'
          description: >-
            Automation of {{ $labels.pool }} (* is every pool) has been paused for {{ $value | humanizeDuration }}. There is no automatic failover meanwhile.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/paused-long.md
          dashboard: /d/arc-monitor-switches{{ if ne $labels.pool "*" }}?var-pool={{ $labels.pool | urlquery }}{{ end }}
      - alert: ArcMonitorKillSwitch
        expr: max(arc_monitor_kill_switch) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: 'the kill switch of arc-monitor is on'
          description: >-
            There is no failover, drain or resume, automatic or by command, until the kill switch file is removed.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/kill-switch.md
          dashboard: /d/arc-monitor-switches
      - alert: ArcMonitorDrillOverdue
        expr: >-
          (time() - max by (pool) (arc_monitor_drill_last_success_timestamp_seconds))
          > on (pool) 1.5 * max by (pool) (arc_monitor_drill_interval_seconds)
          or max by (pool) (arc_monitor_drill_interval_seconds)
          and on (pool) max by (pool) (arc_monitor_drill_interval_seconds offset 8d)
          unless on (pool) max by (pool) (arc_monitor_drill_last_success_timestamp_seconds)
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: 'the drill of {{ $labels.pool }} is overdue'
          description: >-
            The standby of {{ $labels.pool }} has not passed a drill for too long, so there is no recent proof that it runs jobs.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/drill-overdue.md
          dashboard: /d/arc-monitor-switches?var-pool={{ $labels.pool | urlquery }}
      - alert: ArcMonitorFenceOverdue
        expr: time() - max by (pool, cluster, kind) (arc_monitor_fence_end_timestamp_seconds) > 900
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: '{{ $labels.pool }} in {{ $labels.cluster }} should be open again'
          description: >-
            The {{ $labels.kind }} of {{ $labels.pool }} in {{ $labels.cluster }} was to end {{ $value | humanizeDuration }} ago, but its gate is still shut. arc-monitor explain shows what prevents opening it.
          runbook_url: https://github.com/arc-monitor/arc-monitor/blob/main/docs/runbooks/fence-overdue.md
          dashboard: /d/arc-monitor-switches?var-pool={{ $labels.pool | urlquery }}
