id: P30
title: An orphaned listener is crash-looping in a region that stops starting runners
why: The orphan is harmless. The failover is triggered by the runners that aren't starting.
timeline:
  - {at: 0s, fault: orphan_listener, cluster: eu-west, scale_set: linux}
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 14m
expect:
  found:
    - {code: OrphanListener, subject: linux@eu-west, within: 35s}
    - {code: RunnersPending, subject: linux@eu-west, within: 4m}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 6m}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
