id: H12
title: A region that lost jobs in its outage returns beside a small standby
why: Jobs that GitHub fails for the outage must not keep the recovered region closed.
fleet:
  policy: {mode: auto, overflow: on-load, rescue: auto, serve: one}
  config:
    github:
      acme:
        sentinel_repositories: [web, api, worker]
    pools:
      linux: {canary_workflow: canary/arc-monitor-canary.yaml@main}
  jobs_every: 15s
  jobs_last: 150s
  nodes:
    eu-west: {spare: 3}
    us-east: {}
  limits: {linux@us-east: 6}
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
  - {at: 120s, fault: runners_pending, cluster: eu-west}
  - {at: 420s, fault: nodes_full, runners: 2, cluster: eu-west}
  - {at: 480s, clear: nodes_full}
  - {at: 720s, clear: region_dark}
  - {at: 840s, clear: runners_pending}
lasts: 1140s
expect:
  found:
  - {code: RegionDark, within: 10m}
never:
  codes: [GitHubUnwell]
allow: {switches: true}
sources: [an hour of make harm]
