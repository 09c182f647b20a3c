id: D9b
title: maxRunners is set to 0, without listener metrics
why: The cluster shows that no runners can start, and GitHub shows queued jobs. The standby is ready.
catalogue: [D9]
timeline:
  - {at: 0s, fault: max_runners_zero, cluster: eu-west, scale_set: linux}
expect:
  found:
    - {code: MaxRunnersZero, subject: linux@eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 6m}
  open: [us-east]
never:
  codes: [Unexplained]
sources: [pytorch/ci-infra#921, ARC#3446]
