id: J2b
title: With a runs-on variable, a twelve-minute outage moves the pool to a smaller standby
why: Jobs that the standby has no runners for stay in the large region, where they start as soon as it recovers.
fleet:
  layout: name-per-cluster
  jobs_every: 15s
  jobs_last: 150s
  limits: {us-east: 6}
  policy: {rescue: auto}
  config: {github: {acme: {sentinel_repositories: [web, api, worker]}}}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
  - {at: 12m, clear: runners_pending}
lasts: 17m
expect:
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], within: 5m}
    - {kind: failback, source: [us-east], target: [eu-west], outcome: done, within: 13m}
  wait: {at_most: 1m, since: 14m}
  open: [eu-west]
never: {}
sources: ["design: guards compare with doing nothing"]
