id: K1
title: Only two runners fit on the nodes, and the queued jobs are not from a sentinel repository
why: Pending runners count as queued jobs, regardless of repository. The standby picks up the load before queue times trigger a finding.
fleet:
  traffic:
    linux: {repositories: [worker], runs_per_hour: 160, jobs: 1, lasts: 100, spread: 0.3, cancelled: 0}
  config: {clusters: {eu-west: {listener_metrics: true}, us-east: {listener_metrics: true}}}
timeline:
  - {at: 0s, fault: nodes_full, cluster: eu-west, runners: 2}
lasts: 18m
expect:
  helped_within: 4m
never:
  fenced: [eu-west, us-east]
allow: {switches: true}
sources: ["design: the cluster sees the jobs of all repositories"]
