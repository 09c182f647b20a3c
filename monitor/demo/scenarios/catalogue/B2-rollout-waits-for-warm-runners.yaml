id: B2
title: A rollout is stuck on idle runners, leaving no listener
why: Online runners don't prove that a scale set is healthy. Jobs are queued because there is no listener to receive them.
catalogue: [B2]
fleet:
  min_runners: 2
timeline:
  - {at: 0s, fault: listener_rollout, cluster: eu-west, scale_set: linux, strategy: eventual}
lasts: 15m
expect:
  found:
    - {code: ScaleSetRollout, subject: linux@eu-west, within: 1m}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 9m}
  open: [us-east]
never:
  codes: [ListenerPodMissing]
sources: [ARC#4432, ARC#4200]
