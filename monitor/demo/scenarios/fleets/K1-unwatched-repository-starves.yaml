id: K1
title: Nodes have room for two runners, and the queued jobs belong to a repository that is no sentinel
why: Runners that the cluster wants and lacks are queued jobs, whichever repository they belong to. The standby takes them before any has waited long enough for a finding.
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
