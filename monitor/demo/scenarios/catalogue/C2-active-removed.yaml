id: C2
title: GitHub deletes the active region's scale set
why: The listener can't reconnect without a manual fix, and jobs are queued.
catalogue: [C2]
timeline:
  - {at: 0s, fault: scale_set_deleted, cluster: eu-west, scale_set: linux}
expect:
  found:
    - {code: ScaleSetGone, subject: linux@eu-west, within: 1m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 4m}
  open: [us-east]
never: {}
sources: [ARC#3935]
