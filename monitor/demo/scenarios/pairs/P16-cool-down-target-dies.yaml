id: P16
title: The new active region fails during the cool-down after a failover
why: The first region has recovered, so it reopens. The cool-down only keeps it from becoming the active one.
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
    - {pool: linux, blocks: [cool-down]}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [eu-west]
  wait: {at_most: 2m, since: 15m}
never: {}
sources: ["design: several faults at once"]
