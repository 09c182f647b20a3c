id: P17
title: A second outage occurs after the daily failover limit is reached
why: A pool that keeps failing over needs an operator's attention.
fleet:
  policy: {cooldown: 5m, max_switches_per_day: 1}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
  - {at: 9m, clear: runners_pending}
  - {at: 12m, fault: runners_pending, cluster: us-east}
lasts: 22m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
    - {code: RunnersPending, subject: linux@us-east, within: 15m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [budget-spent]}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
