id: H7
title: A fenced cluster works again, stays unreachable, and is full once it is opened
why: It must stay open while it starts jobs.
fleet:
  layout: active-active
  pools: [linux, gpu]
  jobs_every: 15s
  jobs_last: 150s
  limits: {linux@us-east: 6, gpu: 2}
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
  - {at: 900s, fault: runners_pending, reason: ImagePullBackOff, cluster: eu-west}
  - {at: 1620s, clear: runners_pending}
lasts: 1920s
expect:
  found:
    - {code: ClusterUnreachable, subject: eu-west, within: 10m}
never:
  codes: [GitHubUnwell]
allow: {switches: true}
sources: [an hour of make harm]
