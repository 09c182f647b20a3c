id: F10
title: Another process reopens a region after a failover
why: arc-monitor closes the gate again after a short delay and raises an alert about the conflicting change.
catalogue: [F10]
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
  - {at: 12m, fault: group_access_changed, group: arc-eu-west, repositories: [web, api, worker, canary]}
lasts: 18m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
    - {code: FencedMemberServing, subject: linux@eu-west, within: 13m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: [ARC#3877, pytorch/ci-infra#598]
