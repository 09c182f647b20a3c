id: H10
title: A cluster that is short of nodes stops starting the runners of one pool
why: The jobs that are stranded there for a minute must be counted correctly.
fleet:
  layout: group-per-cluster
  pools: [linux]
  jobs_every: 15s
  jobs_last: 150s
  limits: {linux@us-east: 20}
  policy: {mode: auto, overflow: on-load, rescue: auto, serve: one}
  config:
    github:
      acme:
        sentinel_repositories: [web, api, worker]
    pools:
      linux: {canary_workflow: canary/arc-monitor-canary.yaml@main}
  nodes:
    eu-west: {spare: 3}
    us-east: {spare: 0}
timeline:
  - {at: 0s, fault: nodes_full, runners: 2, cluster: eu-west}
  - {at: 900s, fault: runners_pending, scale_set: linux, cluster: eu-west}
lasts: 1200s
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 19m}
never:
  codes: [GitHubUnwell]
allow: {switches: true}
sources: [an hour of make harm]
