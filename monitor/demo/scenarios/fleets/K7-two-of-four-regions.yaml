id: K7
title: Four regions are active, and two of them run out of capacity together
why: Jobs start in the other two, so the problem is not everywhere and closing the two helps.
fleet:
  regions: {eu: [eu-west], us: [us-east], ap: [ap-south], sa: [sa-east]}
  layout: active-active
  policy: {serve: all}
  jobs_every: 8s
timeline:
  - {at: 0s, fault: runners_pending, cluster: ap-south}
  - {at: 0s, fault: runners_pending, cluster: sa-east}
lasts: 12m
expect:
  wait: {at_most: 1m, since: 9m}
  open: [eu-west, us-east]
never:
  codes: [SameFaultEverywhere]
  closed: [eu-west, us-east]
allow: {switches: true}
sources: ["design: no failover for a fault in every region"]
