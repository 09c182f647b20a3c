id: H1
title: A cluster goes down and returns while the other one is unreachable
why: The unreachable cluster runs all jobs, so an alert that only lingers must not page.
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
  - {at: 120s, fault: listener_missing, scale_set: gpu, cluster: us-east}
  - {at: 420s, fault: region_dark, cluster: us-east}
  - {at: 840s, clear: region_dark}
lasts: 1140s
expect:
  found:
    - {code: RegionDark, subject: us-east, within: 12m}
never:
  codes: [GitHubUnwell]
allow: {switches: true}
sources: [an hour of make harm]
