id: C8a
title: An operator gives a repository access to the parking runner group
why: A parked scale set would keep getting jobs, so its gate can't be closed. The active cluster is unchanged.
catalogue: [C8]
fleet:
  layout: active-active
  policy: {serve: all}
  config:
    github: {acme: {actions_service: true}}
    pools:
      linux:
        gate: scale-set-group
        members:
          - {cluster: eu-west, runner_group: arc-eu-west, parking_group: parked-eu}
          - {cluster: us-east, runner_group: arc-us-east, parking_group: parked-us}
  groups: [parked-eu, parked-us]
timeline:
  - {at: 0s, fault: group_access_changed, group: parked-eu, repositories: [web]}
lasts: 6m
expect:
  open: [eu-west, us-east]
  found:
    - {code: GateOutOfPlace, subject: linux@eu-west, within: 1m}
never:
  write: true
  switch: true
  pages: true
sources: [actions/scaleset]
