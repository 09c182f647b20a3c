id: B8
title: The listener image can't be pulled in one cluster
why: The other cluster runs the same image, so the problem is this cluster's registry.
catalogue: [B8]
timeline:
  - {at: 0s, fault: listener_pending, cluster: eu-west}
expect:
  found:
    - {code: ListenerNotStarting, subject: linux@eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: [ARC#3867]
