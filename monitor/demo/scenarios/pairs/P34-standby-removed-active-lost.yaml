id: P34
title: The active region goes down after GitHub has deleted the standby's unused scale set
why: The missing scale set was reported earlier. There is now nowhere to fail over to, so an operator is paged.
timeline:
  - {at: 0s, fault: scale_set_deleted, cluster: us-east, scale_set: linux}
  - {at: 2m, fault: region_dark, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: ScaleSetGone, subject: linux@us-east, within: 1m30s}
    - {code: RegionDark, subject: eu-west, within: 5m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [no-ready-target]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
