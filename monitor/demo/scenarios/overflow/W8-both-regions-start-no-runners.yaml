id: W8
title: The fenced region looks healthy but still starts no runners, and then the other one fails too
why: The fenced region reopens once and both stay open, because closing either needs a job that starts in the other.
fleet:
  policy: {rescue: auto}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
  - {at: 6m, fault: runners_pending, cluster: us-east, reason: ImagePullBackOff}
lasts: 25m
expect:
  switches:
    - {kind: overflow, target: [us-east], within: 2m}
    - {kind: failover, source: [eu-west], target: [us-east], within: 4m}
    - {kind: overflow, target: [eu-west], within: 9m}
  open: [eu-west, us-east]
never: {closed: [us-east]}
sources: ["design: fail open"]
