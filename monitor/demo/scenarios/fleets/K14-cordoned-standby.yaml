id: K14
title: The active region goes down while all standby nodes are cordoned
why: Another pool's pods show that the standby cluster has no schedulable nodes, so it can't take over.
fleet:
  local_pools: {reports: us-east}
timeline:
  - {at: 0s, fault: nodes_cordoned, cluster: us-east}
  - {at: 4m, fault: region_dark, cluster: eu-west}
lasts: 12m
expect:
  open: [eu-west]
never:
  switch: true
  opened: [us-east]
sources: ["seen on a cluster with kubelets"]
