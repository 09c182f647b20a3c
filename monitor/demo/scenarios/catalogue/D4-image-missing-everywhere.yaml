id: D4
title: The runner image can't be pulled in any cluster
why: All clusters use the same tag, so the pods wouldn't start on the standby either.
catalogue: [D4]
fleet:
  layout: active-active
  policy: {serve: all}
settled: [UnevenLoad]
timeline:
  - {at: 0s, fault: runners_pending, cluster: all, reason: ImagePullBackOff}
lasts: 12m
expect:
  found:
    - {code: SameFaultEverywhere, subject: linux, within: 4m}
  decided:
    - {pool: linux, kind: hold, blocks: [correlated]}
  open: [eu-west, us-east]
never:
  write: true
  switch: true
sources: [ARC#4654]
