id: J2a
title: With a runs-on variable, a burst fills the standby while the first region is still broken
why: Only jobs show whether the region has recovered, so the variable goes back once to try it, and then stays on the standby.
fleet:
  layout: name-per-cluster
  jobs_every: 40s
  limits: {us-east: 3}
  policy: {rescue: auto}
  config: {github: {acme: {sentinel_repositories: [web, api, worker]}}}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
  - {at: 6m, fault: burst, label: linux-us-east, jobs: 30, lasts: 180}
lasts: 22m
expect:
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], within: 5m}
    - {kind: failback, source: [us-east], target: [eu-west], within: 11m}
    - {kind: failover, source: [eu-west], target: [us-east], within: 16m}
  open: [us-east]
never: {}
sources: ["design: guards compare with doing nothing"]
