id: H4
title: A closed cluster without a controller becomes unreachable
why: Losing sight of a broken cluster is no reason to reopen it at once.
fleet:
  layout: labels
  pools: [linux, gpu]
  jobs_every: 15s
  jobs_last: 150s
  limits: {linux@us-east: 20, gpu: 2}
  policy: {mode: auto, failback: auto, failback_after: 3m, cooldown: 5m, max_switches_per_day: 48, rescue: auto, serve: all}
  config:
    github:
      acme:
        sentinel_repositories: [web, api, worker]
    pools:
      linux: {canary_workflow: canary/arc-monitor-canary.yaml@main}
      gpu: {canary_workflow: canary/arc-monitor-canary.yaml@main}
  traffic:
    gpu: {runs_per_hour: 22, jobs: 1, lasts: 480, spread: 0.2, failing: 0, cancelled: 0}
timeline:
  - {at: 0s, fault: api_unreachable, cluster: eu-west}
  - {at: 420s, clear: api_unreachable}
  - {at: 600s, fault: controller_down, cluster: eu-west}
  - {at: 1500s, fault: region_dark, cluster: eu-west}
lasts: 1800s
expect:
  found:
    - {code: ControllerDown, subject: eu-west, within: 15m}
never:
  codes: [GitHubUnwell]
allow: {switches: true}
sources: [an hour of make harm]
