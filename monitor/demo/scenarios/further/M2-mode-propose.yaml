id: M2
title: Propose mode
why: arc-monitor proposes a failover and waits for approval.
fleet:
  policy: {mode: propose}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 10m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  decided:
    - {pool: linux, kind: propose, code: RunnersPending}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["[I]"]
