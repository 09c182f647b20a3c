id: C11
title: A scale set is stuck in the Outdated phase with no listener
why: Only this scale set is stuck. Its counterpart in the other cluster is healthy.
catalogue: [C11]
timeline:
  - {at: 0s, fault: runners_outdated, cluster: eu-west, scale_set: linux}
expect:
  found:
    - {code: ScaleSetOutdated, subject: linux@eu-west, within: 1m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 3m30s}
  open: [us-east]
never: {}
sources: [ARC#4595, ARC#4596]
