id: C1
title: GitHub deletes the standby's scale set
why: No jobs are affected, but the pool has lost its standby. This is reported before a failover is needed.
catalogue: [C1]
timeline:
  - {at: 0s, fault: scale_set_deleted, cluster: us-east, scale_set: linux}
lasts: 10m
expect:
  found:
    - {code: ScaleSetGone, subject: linux@us-east, within: 1m30s}
    - {code: StandbyNotReady, subject: linux@us-east, within: 1m30s}
  open: [eu-west]
never:
  write: true
  switch: true
sources: [ARC#3205, ARC#3935]
