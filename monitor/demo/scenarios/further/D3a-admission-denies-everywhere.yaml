id: D3a
title: An admission policy rejects runner pods in every cluster
why: The policy applies to all clusters, so failover won't help.
catalogue: [D3]
fleet:
  layout: active-active
  policy: {serve: all}
timeline:
  - {at: 0s, fault: runners_pending, cluster: all, reason: AdmissionDenied}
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
sources: [open-bank-oss#9727]
