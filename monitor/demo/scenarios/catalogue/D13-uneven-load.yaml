id: D13
title: Nearly all jobs run in one of two healthy clusters
why: GitHub assigns each job to the first scale set that requests it. arc-monitor reports the imbalance and changes nothing.
catalogue: [D13]
fleet:
  layout: active-active
  policy: {serve: all}
  jobs_every: 6s
  jobs_last: 3m
  max_runners: 100
timeline:
  - {at: 0s, fault: assignment_race, cluster: eu-west}
lasts: 10m
expect:
  found:
    - {code: UnevenLoad, subject: linux, reaction: none, within: 5m}
  open: [eu-west, us-east]
never:
  write: true
  switch: true
  codes: [Unexplained]
  pages: true
sources: [ARC#4004, ARC#4515]
