id: C8
title: An operator renames the standby's runner group
why: The configured runner group no longer exists, so the standby can't be used for failover.
catalogue: [C8]
timeline:
  - {at: 0s, fault: group_renamed, group: arc-us-east}
  - {at: 1m, fault: runners_pending, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: RunnerGroupMissing, subject: linux@us-east, within: 1m}
  decided:
    - {pool: linux, kind: hold, blocks: [no-ready-target]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: [cdk-github-runners#971]
