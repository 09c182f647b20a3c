id: F8
title: A region is drained for maintenance
why: An operator requests the switchover, and the target is ready.
catalogue: [F8]
timeline:
  - {at: 0s, ask: switchover, target: linux, to: us-east, reason: maintenance}
  - {at: 4m, fault: region_dark, cluster: eu-west}
lasts: 8m
expect:
  switches:
    - {kind: switchover, source: [eu-west], target: [us-east], outcome: done, within: 1m}
  answered:
    - {verb: switchover, code: ok}
  open: [us-east]
never:
  codes: [NoHealthyMember]
sources: [pytorch#124831]
