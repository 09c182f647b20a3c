id: F14
title: A second replica runs alongside the leader
why: Only the lease holder makes changes, so the outage triggers exactly one failover.
catalogue: [F14]
timeline:
  - {at: 0s, daemon: doubled}
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: ["[I]"]
