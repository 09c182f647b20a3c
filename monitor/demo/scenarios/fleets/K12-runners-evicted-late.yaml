id: K12
title: Runners are evicted twelve minutes into their jobs
why: Most jobs fail, even though they start promptly and run for a long time.
fleet:
  max_runners: 60
  traffic:
    linux: {runs_per_hour: 30, jobs: 2, lasts: 900, spread: 0.4}
timeline:
  - {at: 0s, fault: runners_evicted, cluster: eu-west, after: 720}
lasts: 30m
expect:
  found:
    - {code: JobsFail, subject: linux@eu-west, within: 30m}
never:
  fenced: [us-east]
allow: {switches: true}
sources: [ARC#2695]
