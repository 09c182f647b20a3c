id: E5b
title: The Kubernetes API is unreachable for a minute while a proposal is waiting for approval
why: This briefly looks like a regional outage, which would fail over automatically. It ends before the confirmation period, which restarts for each new problem.
catalogue: [E5]
fleet:
  config: {github: {acme: {actions_service: true}}}
timeline:
  - {at: 0s, fault: scale_blocked, cluster: eu-west, scale_set: linux}
  - {at: 8m2s, fault: api_slow, cluster: eu-west, seconds: 30}
  - {at: 9m2s, clear: api_slow}
lasts: 14m
expect:
  found:
    - {code: RegionDark, subject: eu-west, within: 9m30s}
  decided:
    - {pool: linux, kind: propose, blocks: [ask-first]}
  opened: {us-east: 4m}
never:
  fenced: [eu-west]
  switch: true
sources: [ARC#3420]
