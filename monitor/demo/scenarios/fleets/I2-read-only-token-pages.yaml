id: I2
title: Runner pods can't be scheduled, and the daemon has a read-only token and no listed pools
why: Discovered pools are only monitored, so a person is paged and nothing is written.
catalogue: [D1]
fleet: {installation: token}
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
