id: H6
title: A listener is down, and the cluster that does its work becomes unreachable
why: GitHub shows that jobs still start on time.
fleet:
  layout: labels
  pools: [linux]
  jobs_every: 15s
  jobs_last: 60s
  limits: {linux@us-east: 20}
  policy: {mode: auto, failback: auto, failback_after: 3m, cooldown: 5m, max_switches_per_day: 48, rescue: auto, serve: all}
  config:
    github:
      acme:
        sentinel_repositories: [web, api, worker]
    pools:
      linux: {canary_workflow: canary/arc-monitor-canary.yaml@main}
    automation:
      repeatable_workflows: [acme/*/ci.yml]
  traffic:
    linux: {workflows: true, runs_per_hour: 20, jobs: 4, lasts: 300}
timeline:
  - {at: 0s, fault: listener_pending, cluster: eu-west}
  - {at: 120s, fault: api_unreachable, cluster: us-east}
  - {at: 420s, fault: controller_down, cluster: eu-west}
  - {at: 840s, clear: api_unreachable}
  - {at: 1140s, clear: controller_down}
lasts: 1440s
expect:
  found:
    - {code: ListenerNotStarting, subject: linux@eu-west, within: 10m}
never:
  codes: [GitHubUnwell]
allow: {switches: true}
sources: [an hour of make harm]
