id: A9a
title: An operator opens the standby's runner group
why: Having two open clusters is safe. arc-monitor only restores gates that it changed itself, so it just reports the drift.
catalogue: [A9]
timeline:
  - {at: 0s, fault: group_access_changed, group: arc-us-east, repositories: [web, api, worker, canary]}
lasts: 8m
expect:
  found:
    - {code: BothOpen, subject: linux, within: 1m}
  decided:
    - {pool: linux, kind: alert, code: BothOpen}
  open: [eu-west, us-east]
never:
  write: true
  switch: true
sources: [ARC#3351]
