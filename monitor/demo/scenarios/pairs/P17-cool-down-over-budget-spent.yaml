id: P17
title: A second outage occurs after the daily failover limit is reached
why: Another failover needs approval, but the recovered region reopens and runs the jobs meanwhile.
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
    - {pool: linux, blocks: [budget-spent]}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [eu-west]
  wait: {at_most: 2m, since: 15m}
never: {}
sources: ["design: several faults at once"]
