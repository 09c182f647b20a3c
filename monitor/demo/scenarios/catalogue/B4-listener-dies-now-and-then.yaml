id: B4
title: A listener restarts every ten minutes
why: The listener is back within seconds, so jobs are only slightly delayed. This raises an alert but doesn't trigger a failover.
catalogue: [B4]
timeline:
  - {at: 0s, fault: listener_flapping, cluster: eu-west, every: 600, scale_set: linux}
lasts: 50m
expect:
  found:
    - {code: ListenerRestarts, subject: linux@eu-west, within: 31m30s}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [Unexplained, ConflictEverywhere]
sources: [ARC#4488, ARC#4470, ARC#4356]
