id: K5a
title: Slow jobs fill a pool that has overflow set to on-load
why: The standby handles the excess jobs and closes automatically when the region recovers.
fleet:
  jobs_every: 25s
  max_runners: 6
  policy: {overflow: on-load}
timeline:
  - {at: 0s, fault: jobs_slow, cluster: eu-west, factor: 12}
  - {at: 6m, clear: jobs_slow}
lasts: 40m
expect:
  opened: {us-east: 6m}
  wait: {at_most: 4m}
  open: [eu-west]
never:
  paged: true
  fenced: [eu-west, us-east]
  codes: [BothOpen]
allow: {switches: true}
sources: [actions/runner#1665, ARC#4515]
