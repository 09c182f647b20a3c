id: A6
title: An upgrade leaves an orphaned listener in a crash loop
why: The current listener is healthy, so deleting the orphan is enough.
catalogue: [A6]
timeline:
  - {at: 0s, fault: orphan_listener, cluster: eu-west, scale_set: linux}
lasts: 10m
expect:
  found:
    - {code: OrphanListener, subject: linux@eu-west, within: 35s}
  decided:
    - {pool: linux, kind: alert, code: OrphanListener}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [DuplicateScaleSet]
sources: [ARC#4629, ARC#4346]
