id: H9
title: One pool loses its listener beside an unreachable cluster that works
why: The missing listener is the cause, not the unreachable cluster.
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
    gpu: {runs_per_hour: 2, jobs: 1, lasts: 480, spread: 0.2, failing: 0, cancelled: 0}
  nodes:
    eu-west: {spare: 3}
    us-east: {spare: 0}
timeline:
  - {at: 0s, fault: listener_missing, scale_set: gpu, cluster: eu-west}
  - {at: 120s, fault: api_unreachable, cluster: us-east}
  - {at: 720s, clear: listener_missing}
lasts: 1020s
expect:
  found:
    - {code: ListenerPodMissing, subject: gpu@eu-west, within: 10m}
never:
  codes: [GitHubUnwell]
allow: {switches: true}
sources: [an hour of make harm]
