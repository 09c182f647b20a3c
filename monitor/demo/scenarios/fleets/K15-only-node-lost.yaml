id: K15
title: The only node is lost, but ARC still reports a full pool
why: Runners on a lost node don't count as running, regardless of their status in ARC.
fleet:
  jobs_every: 10s
  jobs_last: 15s
  max_runners: 4
timeline:
  - {at: 0s, fault: burst, label: linux, jobs: 4, lasts: 300}
  - {at: 40s, fault: node_lost, cluster: eu-west}
lasts: 12m
expect:
  opened: {us-east: 2m40s}
  wait: {at_most: 1m, since: 8m}
  open: [us-east]
never:
  codes: [AllBusy]
allow: {switches: true}
sources: ["seen on a cluster with kubelets"]
