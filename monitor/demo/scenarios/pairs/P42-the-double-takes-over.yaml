id: P42
title: A pool is installed twice, and the listener that held the session can no longer start
why: The second installation's listener stops crashing, gets the session and runs the jobs. An operator should decide which installation to keep.
fleet:
  jobs_every: 150s
timeline:
  - {at: 0s, fault: session_conflict, cluster: us-east, victim: eu-west, scale_set: linux}
  - {at: 3m, fault: listener_pending, cluster: eu-west}
lasts: 15m
expect:
  found:
    - {code: DuplicateScaleSet, subject: linux@eu-west, within: 1m}
    - {code: ListenerNotStarting, subject: linux@eu-west, within: 6m}
  open: [eu-west]
never:
  switch: true
sources: ["design: several faults at once"]
