id: P16
title: The new active region fails during the cool-down after a failover
why: The first region is still disabled, and the cool-down blocks a second automatic failover. An operator decides.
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
    - {pool: linux, kind: hold, blocks: [no-ready-target, cool-down]}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
