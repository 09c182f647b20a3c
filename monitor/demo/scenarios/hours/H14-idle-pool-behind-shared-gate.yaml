id: H14
title: An idle pool is closed together with another one
why: It must not keep the overflow open after the other pool has recovered.
fleet:
  pools: [linux, gpu]
  policy: {mode: auto, overflow: on-load, rescue: auto, serve: one}
  config:
    github:
      acme:
        sentinel_repositories: [web, api, worker]
    pools:
      linux: {canary_workflow: canary/arc-monitor-canary.yaml@main}
      gpu: {canary_workflow: canary/arc-monitor-canary.yaml@main}
    automation:
      repeatable_workflows: [acme/*/ci.yml]
  jobs_every: 15s
  traffic:
    gpu: {runs_per_hour: 2.0, jobs: 1.0, lasts: 480.0, spread: 0.2, cancelled: 0.0, failing: 0.0}
    linux: {runs_per_hour: 20.0, jobs: 4.0, lasts: 300.0, workflows: true}
  limits: {linux@us-east: 20, gpu: 4}
timeline:
  - {at: 0s, fault: runners_pending, scale_set: gpu, cluster: eu-west}
  - {at: 300s, fault: nodes_full, runners: 2, cluster: us-east}
  - {at: 720s, clear: runners_pending}
  - {at: 720s, clear: nodes_full}
  - {at: 900s, fault: runners_pending, cluster: eu-west}
  - {at: 1620s, clear: runners_pending}
lasts: 1920s
expect:
  opened: {us-east: 20m}
never:
  codes: [GitHubUnwell]
allow: {switches: true}
sources: [an hour of make harm]
