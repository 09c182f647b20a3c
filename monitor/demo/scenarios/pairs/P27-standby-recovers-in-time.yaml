id: P27
title: The standby recovers while the active region is down
why: The blocked failover starts as soon as the standby is ready.
timeline:
  - {at: 0s, fault: controller_down, cluster: us-east}
  - {at: 0s, fault: region_dark, cluster: eu-west}
  - {at: 8m, clear: controller_down}
lasts: 20m
expect:
  found:
    - {code: ControllerDown, subject: us-east, within: 1m30s}
    - {code: RegionDark, subject: eu-west, within: 3m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [no-ready-target]}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 14m30s}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
