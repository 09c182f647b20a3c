id: W10
title: The active region is short of nodes, and the standby's nodes are cordoned
why: The standby has not started a job, so the only region that runs jobs stays open.
fleet:
  jobs_every: 15s
  policy: {overflow: on-load, rescue: auto}
timeline:
  - {at: 0s, fault: nodes_cordoned, cluster: us-east}
  - {at: 0s, fault: nodes_full, cluster: eu-west, runners: 2}
lasts: 12m
expect:
  opened: {us-east: 5m}
never: {closed: [eu-west], switch: true}
sources: ["design: close only on evidence"]
