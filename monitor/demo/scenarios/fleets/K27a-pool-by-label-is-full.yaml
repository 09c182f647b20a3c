id: K27a
title: Both scale sets of a pool by label are at their limit
why: GitHub lists each queued job for both scale sets, and it must be counted once.
fleet:
  layout: labels
  jobs_every: 10s
  max_runners: 2
  policy: {serve: all}
lasts: 15m
expect:
  open: [eu-west, us-east]
never: {switch: true, write: true}
sources: [ARC#4515]
