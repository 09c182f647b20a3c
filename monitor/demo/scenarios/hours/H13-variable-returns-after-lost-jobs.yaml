id: H13
title: A region that lost jobs in its outage returns, and then the variable's standby fails
why: Jobs that GitHub fails for the outage must not keep the variable from moving back.
fleet:
  pools: [linux, gpu]
  layout: name-per-cluster
  policy: {mode: auto, rescue: auto, serve: one}
  config:
    github:
      acme:
        sentinel_repositories: [web, api, worker]
  jobs_every: 15s
  jobs_last: 150s
  traffic:
    gpu: {runs_per_hour: 2.0, jobs: 1.0, lasts: 480.0, spread: 0.2, cancelled: 0.0, failing: 0.0}
  limits: {linux@us-east: 20, gpu: 4}
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
  - {at: 180s, clear: region_dark}
  - {at: 600s, fault: runners_pending, scale_set: linux-us-east, cluster: us-east}
  - {at: 1320s, clear: runners_pending}
lasts: 1620s
expect:
  opened: {us-east: 5m}
never:
  codes: [GitHubUnwell]
allow: {switches: true}
sources: [an hour of make harm]
