id: P07
title: The standby has a stale session when the active region fails
why: The session expires within minutes, and the failover starts after that.
timeline:
  - {at: 0s, fault: listener_oom, cluster: us-east, scale_set: linux}
  - {at: 0s, fault: controller_down, cluster: eu-west}
lasts: 16m
expect:
  found:
    - {code: StaleSession, subject: linux@us-east, within: 1m}
    - {code: ControllerDown, subject: eu-west, within: 1m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
