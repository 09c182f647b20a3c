id: A2
title: Two clusters use the same scale set ID
why: The duplicate ID in the annotations indicates a misconfiguration. The first cluster is still running jobs.
catalogue: [A2]
timeline:
  - {at: 0s, fault: scale_set_id_copied, cluster: us-east, victim: eu-west, scale_set: linux}
lasts: 10m
expect:
  found:
    - {code: SharedScaleSetId, subject: linux@us-east, within: 35s}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [ConflictEverywhere, Unexplained]
sources: [ARC#3382]
