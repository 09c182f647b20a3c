id: D13a
title: All runners in the region are busy
why: Demand exceeds maxRunners, which is not an outage. The finding stays stable as runners are replaced.
catalogue: [D13]
fleet:
  jobs_last: 90s
  max_runners: 3
timeline: []
lasts: 40m
expect:
  found:
    - {code: AllBusy, subject: linux@eu-west, reaction: alert, within: 13m}
  open: [eu-west]
never:
  write: true
  switch: true
  pages: true
  codes: [GitHubUnwell, Unexplained, RunnersPending, SlotsLost]
sources: [ARC#4004]
