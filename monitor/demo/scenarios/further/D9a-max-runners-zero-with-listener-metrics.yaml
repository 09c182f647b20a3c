id: D9a
title: maxRunners is set to 0, with listener metrics enabled
why: The listener metrics show the problem, jobs are queued on GitHub, and the standby is ready.
catalogue: [D9]
fleet:
  config: {clusters: {eu-west: {listener_metrics: true}}}
timeline:
  - {at: 0s, fault: max_runners_zero, cluster: eu-west, scale_set: linux}
lasts: 17m
expect:
  found:
    - {code: JobsNotScaled, subject: linux@eu-west, reaction: switch-member, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 6m}
  open: [us-east]
never: {}
sources: [ARC#3446]
