id: P38
title: The active region and the first of two standbys both fail
why: arc-monitor fails over to the next ready standby in the configured order.
fleet:
  regions: {eu: [eu-west], us: [us-east], ap: [ap-south]}
timeline:
  - {at: 0s, fault: controller_down, cluster: us-east}
  - {at: 0s, fault: region_dark, cluster: eu-west}
lasts: 14m
expect:
  found:
    - {code: ControllerDown, subject: us-east, within: 1m30s}
    - {code: RegionDark, subject: eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [ap-south], outcome: done, within: 5m30s}
  open: [ap-south]
never: {}
sources: ["design: several faults at once"]
