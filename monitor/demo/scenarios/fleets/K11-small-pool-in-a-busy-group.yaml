id: K11
title: A pool of two runners shares its runner group with a busy pool, and new pods stay pending
why: The busy runners of the group belong to another scale set, so the small pool is stalled and not full.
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
