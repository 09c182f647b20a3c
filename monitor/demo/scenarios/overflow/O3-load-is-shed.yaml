id: O3
title: Only three runners fit on the nodes, but GitHub keeps assigning jobs to that region
why: Temporarily closing the slow region is the only way to send new jobs to the standby. There is no failover.
fleet:
  jobs_every: 10s
  policy: {overflow: on-load}
timeline:
  - {at: 0s, fault: assignment_race, cluster: eu-west}
  - {at: 0s, fault: nodes_full, cluster: eu-west, runners: 3}
  - {at: 6m, clear: nodes_full}
lasts: 20m
expect:
  switches:
    - {kind: overflow, target: [us-east], outcome: done, within: 4m}
    - {kind: shed, source: [eu-west], outcome: done, within: 5m}
    - {kind: shed-end, target: [eu-west], outcome: done, within: 14m}
    - {kind: overflow-end, source: [us-east], outcome: done, within: 19m}
  wait: {at_most: 4m}
  open: [eu-west]
never:
  switch: true
  paged: true
  fenced: [eu-west, us-east]
  codes: [BothOpen, GateNotAsDesired]
sources: [ARC#4004]
