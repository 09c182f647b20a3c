id: D7
title: The ARC controller is down while listeners keep running
why: The listeners keep accepting jobs, but no runner pods are created.
catalogue: [D7]
timeline:
  - {at: 0s, fault: controller_down, cluster: eu-west}
expect:
  found:
    - {code: ControllerDown, subject: eu-west, within: 1m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 3m30s}
  open: [us-east]
never: {}
sources: [ARC#4470]
