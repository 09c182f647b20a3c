id: P25
title: Both regions start no runners, for different reasons
why: A fault in all members at once is not the fault of one, so neither is fenced. The first one only sheds load while the second still starts jobs.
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
