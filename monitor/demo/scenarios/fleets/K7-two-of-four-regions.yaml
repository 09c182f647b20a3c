id: K7
title: Two of four active regions run out of capacity at the same time
why: Jobs are starting in the other two regions, so closing the affected ones helps.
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
