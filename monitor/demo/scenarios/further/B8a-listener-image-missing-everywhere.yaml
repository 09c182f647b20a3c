id: B8a
title: The listener image can't be pulled in any cluster
why: All clusters use the same registry, so the standby has the same problem.
catalogue: [B8]
timeline:
  - {at: 0s, fault: listener_pending, cluster: all}
lasts: 10m
expect:
  found:
    - {code: SameFaultEverywhere, subject: linux, within: 3m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [correlated]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["[I]"]
