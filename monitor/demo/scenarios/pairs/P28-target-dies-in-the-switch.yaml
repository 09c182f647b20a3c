id: P28
title: The standby fails just after it is opened
why: No job starts there, so the failover ends as incomplete. Jobs are not moved back to the other failed region.
fleet:
  policy: {verify_within: 5m, overflow: never}
timeline:
  - {at: 0s, fault: controller_down, cluster: eu-west}
  - {at: 2m20s, fault: region_dark, cluster: us-east}
lasts: 14m
expect:
  found:
    - {code: ControllerDown, subject: eu-west, within: 2m}
    - {code: NoHealthyMember, subject: linux, within: 4m}
  decided:
    - {pool: linux, kind: hold, blocks: [no-ready-target]}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: incomplete, within: 3m30s}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
