id: B10
title: A GitOps tool replaces the listener every minute
why: Jobs still start between restarts. The GitOps configuration needs fixing, and failover won't help.
catalogue: [B10]
timeline:
  - {at: 0s, fault: gitops_loop, cluster: eu-west, every: 60, scale_set: linux}
lasts: 12m
expect:
  found:
    - {code: ListenerCrashLoop, subject: linux@eu-west, within: 2m30s}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [Unexplained]
sources: [ARC#3877, ARC#4329]
