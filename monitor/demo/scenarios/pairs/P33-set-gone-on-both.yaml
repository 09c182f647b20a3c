id: P33
title: GitHub deletes both scale sets
why: There is no ready standby. An operator must register the scale sets again.
timeline:
  - {at: 0s, fault: scale_set_deleted, cluster: eu-west, scale_set: linux}
  - {at: 0s, fault: scale_set_deleted, cluster: us-east, scale_set: linux}
lasts: 10m
expect:
  found:
    - {code: ScaleSetGone, subject: linux@eu-west, within: 1m30s}
    - {code: ScaleSetGone, subject: linux@us-east, within: 1m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [no-ready-target]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
