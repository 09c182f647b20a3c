id: F1
title: A whole region loses power
why: The Kubernetes API is unreachable and the runners are offline on GitHub, so two sources confirm the outage.
catalogue: [F1]
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
expect:
  found:
    - {code: RegionDark, subject: eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: [ARC#4283, pytorch/pytorch#69543]
