id: A4
title: A stale session never expires, and jobs queue up
why: After the grace period, the session is unlikely to expire. Jobs are queued, and the standby has its own session.
catalogue: [A4]
timeline:
  - {at: 0s, fault: session_stuck, cluster: eu-west, scale_set: linux}
lasts: 16m
expect:
  found:
    - {code: StaleSession, subject: linux@eu-west, within: 1m}
    - {code: SessionStuck, subject: linux@eu-west, within: 6m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 6m}
  open: [us-east]
never: {}
sources: [ARC#4285, ARC#3210]
