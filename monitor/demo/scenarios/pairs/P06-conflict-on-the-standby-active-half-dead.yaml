id: P06
title: The active region stops starting runners, and the standby's listener can't get a session
why: The standby has no session, so no jobs would run after a failover.
timeline:
  - {at: 0s, fault: session_stuck, cluster: us-east, scale_set: linux}
  - {at: 1m, fault: runners_pending, cluster: eu-west}
lasts: 14m
expect:
  found:
    - {code: StaleSession, subject: linux@us-east, within: 1m}
    - {code: RunnersPending, subject: linux@eu-west, within: 4m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [no-ready-target]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
