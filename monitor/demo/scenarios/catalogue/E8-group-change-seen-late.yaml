id: E8
title: GitHub takes two minutes to show a runner group change
why: The failover waits until the change is visible, without retrying or reverting it.
catalogue: [E8]
timeline:
  - {at: 0s, fault: github_lag, seconds: 120}
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 20m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: [actions/runner#2512, actions/runner#4429]
