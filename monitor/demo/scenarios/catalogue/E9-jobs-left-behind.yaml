id: E9
title: Jobs assigned before a failover are stuck on the failed scale set
why: GitHub doesn't reassign them. arc-monitor lists them and cancels nothing unless an operator requests it.
catalogue: [E9]
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
  - {at: 14m, ask: stranded, target: linux}
lasts: 16m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  answered:
    - {verb: stranded, code: ok}
  open: [us-east]
never: {}
sources: [ARC#4027]
