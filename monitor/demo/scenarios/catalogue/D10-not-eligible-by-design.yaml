id: D10
title: A region intentionally has no runners for a pool
why: The region is neither unhealthy nor a failover target, so there is no alert.
catalogue: [D10]
fleet:
  config: {pools: {linux: {members: [{cluster: eu-west, runner_group: arc-eu-west}, {cluster: us-east, runner_group: arc-us-east, eligible: false}]}}}
timeline:
  - {at: 1m, fault: runners_pending, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 4m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [no-ready-target]}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [StandbyNotReady]
sources: [pytorch/ci-infra#598]
