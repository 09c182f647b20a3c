id: F6a
title: The standby region goes down while the active one is healthy
why: No jobs are affected, but the pool has lost its standby.
catalogue: [F6]
timeline:
  - {at: 0s, fault: region_dark, cluster: us-east}
lasts: 8m
expect:
  found:
    - {code: StandbyNotReady, subject: linux@us-east, within: 35s}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["[I]"]
