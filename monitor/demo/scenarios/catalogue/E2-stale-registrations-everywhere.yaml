id: E2
title: After an incident, runners in every cluster are online but get no jobs
why: All clusters are affected, so failover won't help. An operator must delete the stale runners.
catalogue: [E2]
fleet:
  layout: active-active
  policy: {serve: all}
timeline:
  - {at: 0s, fault: runners_idle, cluster: all}
lasts: 16m
expect:
  found:
    - {code: Unexplained, subject: linux@eu-west, reaction: hold, within: 6m30s}
  decided:
    - {pool: linux, kind: hold, code: Unexplained}
  open: [eu-west, us-east]
never:
  write: true
  switch: true
sources: [ARC#4396, ARC#3595]
