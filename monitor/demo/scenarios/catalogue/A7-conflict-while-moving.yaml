id: A7
title: A switchover target has a stale session
why: The switchover is rejected until the target's listener gets a session. The active cluster is unchanged.
catalogue: [A7]
timeline:
  - {at: 0s, fault: listener_oom, cluster: us-east, scale_set: linux}
  - {at: 30s, ask: switchover, target: linux, to: us-east, reason: upgrade}
  - {at: 9m, ask: stranded, target: linux}
lasts: 10m
expect:
  found:
    - {code: StaleSession, subject: linux@us-east, within: 45s}
  answered:
    - {verb: switchover, code: no-ready-target}
  open: [eu-west]
never:
  write: true
  switch: true
sources: [ARC#4661]
