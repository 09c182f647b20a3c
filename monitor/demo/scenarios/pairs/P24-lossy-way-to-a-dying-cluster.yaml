id: P24
title: A quarter of requests to a cluster fail while it stops starting runners
why: The successful polls are enough to confirm the outage, and the failed ones are ignored.
timeline:
  - {at: 0s, fault: api_flaky, cluster: eu-west, share: 0.25}
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 18m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 6m}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
