id: B9
title: A rollout replaces a listener once
why: This is normal and must not raise an alert.
catalogue: [B9]
timeline:
  - {at: 0s, fault: listener_rollout, cluster: eu-west, scale_set: linux}
lasts: 10m
expect:
  open: [eu-west]
  healthy: true
never:
  write: true
  switch: true
  codes: [ListenerCrashLoop, StaleSession, ListenerPodMissing, Unexplained]
  pages: true
sources: [ARC#4513]
