id: H2
title: The standby has no nodes, and then the first cluster recovers
why: Jobs must return to the recovered cluster, although it is idle and untested.
fleet:
  layout: group-per-cluster
  pools: [linux, gpu]
  jobs_every: 15s
  jobs_last: 150s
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
  - {at: 0s, fault: listener_pending, cluster: eu-west}
  - {at: 120s, fault: runners_pending, cluster: us-east}
  - {at: 720s, clear: listener_pending}
lasts: 1020s
expect:
  found:
    - {code: RunnersPending, subject: linux@us-east, within: 12m}
  open: [eu-west]
never:
  codes: [GitHubUnwell]
allow: {switches: true}
sources: [an hour of make harm]
