id: C7
title: The standby is stuck terminating because its secret was deleted first
why: This is a configuration error, and no jobs are affected. The alert notes that the scale set still exists on GitHub.
catalogue: [C7]
timeline:
  - {at: 0s, fault: deletion_wedged, cluster: us-east, scale_set: linux}
lasts: 8m
expect:
  found:
    - {code: DeletionStuck, subject: linux@us-east, within: 1m}
    - {code: StandbyNotReady, subject: linux@us-east, within: 1m}
  open: [eu-west]
never:
  write: true
  switch: true
sources: [ARC#4655, ARC#2941]
