id: B1
title: A listener pod is evicted and not replaced
why: The scale set is offline and the controller doesn't fix it. Jobs are queued, and the standby is ready.
catalogue: [B1]
timeline:
  - {at: 0s, fault: listener_evicted, cluster: eu-west, scale_set: linux}
expect:
  found:
    - {code: ListenerPodMissing, subject: linux@eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: [ARC#4331]
