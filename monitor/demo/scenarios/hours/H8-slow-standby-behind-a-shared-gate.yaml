id: H8
title: A slow standby keeps the second pool of a gate waiting
why: The pool that was moved with the broken one must not be worse off.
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
    automation:
      repeatable_workflows: [acme/*/ci.yml]
  traffic:
    gpu: {runs_per_hour: 22, jobs: 1, lasts: 480, spread: 0.2, failing: 0, cancelled: 0}
    linux: {workflows: true, runs_per_hour: 20, jobs: 4, lasts: 300}
timeline:
  - {at: 0s, fault: runners_pending, scale_set: linux, cluster: eu-west}
  - {at: 600s, fault: jobs_slow, factor: 6, cluster: us-east}
lasts: 900s
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 10m}
never:
  codes: [GitHubUnwell]
allow: {switches: true}
sources: [an hour of make harm]
