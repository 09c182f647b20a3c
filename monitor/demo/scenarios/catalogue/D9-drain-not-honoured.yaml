id: D9
title: maxRunners is set to 0, but the listener keeps accepting jobs
why: Jobs are assigned to a scale set that can't start runners. Only closing its gate on GitHub stops new assignments.
catalogue: [D9]
fleet:
  config: {github: {acme: {actions_service: true}}}
timeline:
  - {at: 0s, fault: max_runners_zero, cluster: eu-west, scale_set: linux}
lasts: 18m
expect:
  found:
    - {code: JobsBoundInVain, subject: linux@eu-west, within: 4m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 6m}
  open: [us-east]
never: {}
sources: [pytorch/ci-infra#921, ARC#3446]
