id: P08
title: A scale set is installed twice, and the active cluster stops starting runners
why: The duplicate is in the standby cluster but doesn't affect the standby's own scale set, so the failover goes ahead.
timeline:
  - {at: 0s, fault: session_conflict, cluster: us-east, victim: eu-west, scale_set: linux}
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 14m
expect:
  found:
    - {code: DuplicateScaleSet, subject: linux@eu-west, within: 35s}
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
