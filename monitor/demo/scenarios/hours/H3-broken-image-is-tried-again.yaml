id: H3
title: A cluster that can't pull its image is tried again while the standby is slow
why: Jobs that get stuck there again belong to the first incident.
fleet:
  layout: group-per-cluster
  pools: [linux, gpu]
  jobs_every: 15s
  jobs_last: 60s
  limits: {linux@us-east: 20, gpu: 4}
  policy: {mode: auto, overflow: on-load, rescue: auto, serve: one}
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
  - {at: 0s, fault: runners_pending, reason: ImagePullBackOff, cluster: eu-west}
  - {at: 900s, fault: jobs_slow, factor: 6, cluster: us-east}
  - {at: 1620s, clear: jobs_slow}
lasts: 1920s
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 10m}
never:
  codes: [GitHubUnwell]
allow: {switches: true}
sources: [an hour of make harm]
