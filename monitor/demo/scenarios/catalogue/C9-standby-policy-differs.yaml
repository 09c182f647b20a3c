id: C9
title: The standby's runner group is restricted to different workflows
why: Jobs wouldn't run there after a failover. The readiness checks report this in advance.
catalogue: [C9]
timeline:
  - {at: 0s, fault: group_restricted, group: arc-us-east}
  - {at: 2m, fault: runners_pending, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: StandbyNotReady, subject: linux@us-east, within: 1m}
  decided:
    - {pool: linux, kind: hold, blocks: [no-ready-target]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: [ARC#4560, actions/runner#4429]
