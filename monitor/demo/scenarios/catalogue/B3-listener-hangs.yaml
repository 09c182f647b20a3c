id: B3
title: A listener hangs
why: The listener has stopped logging and jobs are queued. Two sources confirm the outage, and the standby is ready.
catalogue: [B3]
timeline:
  - {at: 0s, fault: listener_hang, cluster: eu-west, scale_set: linux}
expect:
  found:
    - {code: ListenerSilent, subject: linux@eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: [ARC#3005, ARC#3100, ARC#3204]
