id: B1a
title: A listener's node goes down
why: Kubernetes reports the pod as Running for several minutes. Its readiness status and the queued jobs reveal the outage.
catalogue: [B1]
timeline:
  - {at: 0s, fault: listener_node_lost, cluster: eu-west, scale_set: linux}
expect:
  found:
    - {code: ListenerPodMissing, subject: linux@eu-west, within: 4m}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: [ARC#4331]
