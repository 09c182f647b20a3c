id: O5
title: A region goes down while it is closed to shed load
why: arc-monitor fails over as usual, so the region doesn't reopen and its jobs count as stranded.
fleet:
  jobs_every: 10s
  policy: {overflow: on-load}
timeline:
  - {at: 0s, fault: assignment_race, cluster: eu-west}
  - {at: 0s, fault: nodes_full, cluster: eu-west, runners: 1}
  - {at: 4m, fault: region_dark, cluster: eu-west}
lasts: 10m
expect:
  switches:
    - {kind: shed, source: [eu-west], outcome: done, within: 4m}
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 8m}
  open: [us-east]
never:
  switch: true
  fenced: [us-east]
sources: [ARC#4004]
