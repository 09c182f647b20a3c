id: K27
title: Scale sets with different names share a label, and the active one starts no runners
why: They are one pool, so the standby takes over and the stranded jobs are re-run there.
fleet:
  layout: labels-standby
  policy: {rescue: auto}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 12m
expect:
  opened: {us-east: 3m}
  wait: {at_most: 6m}
  reruns: 3
  open: [us-east]
never: {fenced: [us-east]}
allow: {switches: true}
sources: [ARC#4515, ARC#4385]
