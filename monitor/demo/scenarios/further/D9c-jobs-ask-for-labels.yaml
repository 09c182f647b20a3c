id: D9c
title: maxRunners is set to 0, and jobs select runners by label
why: Since ARC 0.14, workflows can use labels such as `[self-hosted, x64]`. These queued jobs confirm an outage just like jobs that use the scale set name.
catalogue: [D9]
fleet:
  labels: [self-hosted, x64]
timeline:
  - {at: 0s, fault: max_runners_zero, cluster: eu-west, scale_set: linux}
  - {at: 13m, ask: stranded, target: linux}
lasts: 15m
expect:
  found:
    - {code: MaxRunnersZero, subject: linux@eu-west, within: 5m}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 7m}
  answered:
    - {verb: stranded, code: ok}
  open: [us-east]
never:
  codes: [Unexplained]
sources: [ARC#4408]
