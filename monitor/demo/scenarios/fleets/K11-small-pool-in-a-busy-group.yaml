id: K11
title: Pods stay Pending in a two-runner pool that shares a runner group with a busy pool
why: The group's busy runners belong to another scale set, so the small pool is stalled rather than full.
fleet:
  pools: [linux, small]
  limits: {small: 2}
  jobs_every: 2m
  jobs_last: 30s
timeline:
  - {at: 0s, fault: burst, label: linux, jobs: 10, lasts: 3000}
  - {at: 1m, fault: runners_pending, cluster: eu-west}
lasts: 12m
expect:
  opened: {us-east: 5m}
  wait: {at_most: 1m, since: 9m}
  open: [us-east]
never:
  codes: [AllBusy]
allow: {switches: true}
sources: ["design: counts belong to a scale set"]
