id: A3
title: A listener is killed and leaves a stale session behind
why: A stale session expires within minutes. The standby opens in the meantime, and there is no failover.
catalogue: [A3]
timeline:
  - {at: 0s, fault: listener_oom, cluster: eu-west, scale_set: linux}
lasts: 15m
expect:
  found:
    - {code: StaleSession, subject: linux@eu-west, within: 35s}
  open: [eu-west]
never:
  closed: [eu-west]
  switch: true
  codes: [SessionStuck, ConflictEverywhere, Unexplained]
sources: [ARC#4285, garm#700]
