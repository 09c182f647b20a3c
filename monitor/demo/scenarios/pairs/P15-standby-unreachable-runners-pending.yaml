id: P15
title: The standby is unreachable when the active region stops starting runners
why: Readiness requires a current check, not an earlier result.
timeline:
  - {at: 0s, fault: api_unreachable, cluster: us-east}
  - {at: 1m, fault: runners_pending, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: ClusterUnreachable, subject: us-east, within: 35s}
    - {code: RunnersPending, subject: linux@eu-west, within: 4m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [no-ready-target]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
