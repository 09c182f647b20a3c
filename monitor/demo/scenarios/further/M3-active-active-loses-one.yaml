id: M3
title: One of two active clusters stops starting runners
why: The failed cluster is closed and the healthy one stays open, so no gate needs to be opened.
fleet:
  layout: active-active
  policy: {serve: all}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 14m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: ["[I]"]
