id: H5
title: A cluster runs out of nodes, and then loses its controller
why: The few jobs that still start there don't show that it works.
fleet:
  layout: name-per-cluster
  pools: [linux]
  jobs_every: 15s
  jobs_last: 150s
  limits: {linux@us-east: 6}
  policy: {mode: auto, rescue: auto, serve: one}
  config:
    github:
      acme:
        sentinel_repositories: [web, api, worker]
    automation:
      repeatable_workflows: [acme/*/ci.yml]
  local_pools: {arm: eu-west}
  local_pools_share_group: true
  traffic:
    linux: {workflows: true, runs_per_hour: 20, jobs: 4, lasts: 300}
timeline:
  - {at: 0s, fault: nodes_full, runners: 2, cluster: eu-west}
  - {at: 120s, fault: controller_down, cluster: eu-west}
  - {at: 720s, clear: nodes_full}
lasts: 1020s
expect:
  found:
    - {code: ControllerDown, subject: eu-west, within: 10m}
  open: [us-east]
never:
  codes: [GitHubUnwell]
allow: {switches: true}
sources: [an hour of make harm]
