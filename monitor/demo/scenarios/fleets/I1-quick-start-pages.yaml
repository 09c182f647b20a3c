id: I1
title: Runner pods can't be scheduled, and the daemon has no token and no listed pools
why: The cluster alone shows the queued jobs and their cause, so a person is paged.
catalogue: [D1]
fleet: {installation: quick-start}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  helped_within: 10m
  open: [eu-west]
never:
  write: true
  switch: true
  blamed: [us-east]
sources: [pytorch/ci-infra#499, ARC#4515]
