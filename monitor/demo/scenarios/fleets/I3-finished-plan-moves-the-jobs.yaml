id: I3
title: Runner pods can't be scheduled after every step of the setup plan
why: The generated configuration is enough to move the jobs to the standby, by shedding load or by a failover.
catalogue: [D1]
fleet: {installation: planned}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  opened: {us-east: 3m}
  wait: {at_most: 2m, since: 6m}
allow:
  switches: true
never:
  blamed: [us-east]
sources: [pytorch/ci-infra#499, ARC#4515]
