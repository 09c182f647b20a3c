id: W7
title: One region of an active/active pool is fenced and recovers, and then the other one starts no runners
why: A fenced region is a standby with serve all too, and the jobs that are stranded in the other one are re-run there.
fleet:
  layout: active-active
  policy: {serve: all, rescue: auto}
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
  - {at: 4m, clear: region_dark}
  - {at: 6m, fault: runners_pending, cluster: us-east}
lasts: 14m
expect:
  switches:
    - {kind: failover, source: [eu-west], within: 4m}
  open: [eu-west]
  wait: {at_most: 4m}
never: {}
sources: ["design: fail open"]
