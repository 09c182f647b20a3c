id: J2
title: With a runs-on variable, a six-minute outage moves the pool to a smaller standby
why: Without the daemon the large region runs all jobs again after six minutes.
fleet:
  layout: name-per-cluster
  jobs_every: 15s
  jobs_last: 150s
  limits: {us-east: 6}
  policy: {rescue: auto}
  config: {github: {acme: {sentinel_repositories: [web, api, worker]}}}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
  - {at: 6m, clear: runners_pending}
lasts: 15m
expect:
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], within: 5m}
    - {kind: failback, source: [us-east], target: [eu-west], outcome: done, within: 8m}
  wait: {at_most: 1m, since: 10m}
  open: [eu-west]
never: {}
sources: ["design: guards compare with doing nothing"]
