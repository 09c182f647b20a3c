id: P40
title: One active cluster loses its scale set, and the other loses its listener just before the failover
why: The remaining cluster must be able to run the jobs. This is checked against the latest poll, not only against confirmed health.
fleet:
  layout: active-active
  policy: {serve: all}
timeline:
  - {at: 0s, fault: scale_set_deleted, cluster: eu-west, scale_set: linux}
  - {at: 125s, fault: listener_evicted, cluster: us-east, scale_set: linux}
lasts: 12m
expect:
  found:
    - {code: ScaleSetGone, subject: linux@eu-west, within: 1m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [last-open-gate]}
  open: [eu-west, us-east]
never:
  switch: true
sources: ["design: several faults at once"]
