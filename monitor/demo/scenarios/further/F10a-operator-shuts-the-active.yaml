id: F10a
title: An operator removes all user repositories from the active runner group
why: Jobs can't reach any runner, but the change may be deliberate. arc-monitor only restores gates that it changed itself, so it raises an alert.
catalogue: [F10]
timeline:
  - {at: 0s, fault: group_access_changed, group: arc-eu-west, repositories: [canary]}
lasts: 8m
expect:
  found:
    - {code: GateNotAsDesired, subject: linux@eu-west, within: 1m}
  decided:
    - {pool: linux, kind: alert, code: GateNotAsDesired}
  open: []
never:
  write: true
  switch: true
sources: [pytorch/ci-infra#598]
