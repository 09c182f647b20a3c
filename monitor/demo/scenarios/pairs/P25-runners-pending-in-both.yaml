id: P25
title: Both regions stop starting runners for different reasons
why: Both regions are affected, so there is no failover. The first one sheds load only while the second is still starting jobs.
fleet:
  layout: active-active
  policy: {serve: all}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
  - {at: 1m, fault: runners_pending, cluster: us-east, reason: ImagePullBackOff}
lasts: 12m
expect:
  found:
    - {code: SameFaultEverywhere, subject: linux, within: 4m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [correlated]}
never:
  fenced: [eu-west, us-east]
  switch: true
sources: ["design: several faults at once"]
