id: E2a
title: After an incident, GitHub still counts ten finished jobs
why: ARC keeps a runner for each of them. Jobs run normally, but the idle runners cost money until the scale set is recreated.
catalogue: [E2]
timeline:
  - {at: 0s, fault: jobs_miscounted, cluster: eu-west, scale_set: linux, jobs: 10}
lasts: 2h5m
expect:
  found:
    - {code: RunnersIdle, subject: linux@eu-west, reaction: alert, within: 2h5m}
  open: [eu-west]
never:
  write: true
  switch: true
  pages: true
sources: [ARC#4397]
