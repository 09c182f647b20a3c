id: D5
title: Failed runners use up all of maxRunners
why: No runner can start until an operator deletes the failed ones. The other cluster has free capacity.
catalogue: [D5]
timeline:
  - {at: 0s, fault: runners_failing, cluster: eu-west}
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: [ARC#3428, ARC#4168]
