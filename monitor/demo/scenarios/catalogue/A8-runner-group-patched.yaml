id: A8
title: An operator changes the runner group of a live scale set
why: The old listener keeps the session, so the new one can't connect. An operator must delete the old listener, because arc-monitor never writes to the cluster.
catalogue: [A8]
timeline:
  - {at: 0s, fault: runner_group_patched, cluster: us-east, scale_set: linux}
lasts: 10m
expect:
  found:
    - {code: OrphanListener, subject: linux@us-east, within: 1m}
    - {code: ScaleSetMissing, subject: linux@us-east, within: 1m}
  open: [eu-west]
never:
  write: true
  switch: true
sources: [ARC#4657]
