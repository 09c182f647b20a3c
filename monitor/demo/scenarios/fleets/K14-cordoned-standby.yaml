id: K14
title: Every node of the standby is cordoned, which only another pool there shows; then the active region goes down
why: A cluster that schedules no pod of one pool can't take over the jobs of another.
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
