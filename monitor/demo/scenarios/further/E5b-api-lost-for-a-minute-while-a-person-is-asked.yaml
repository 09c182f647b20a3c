id: E5b
title: The cluster's API is silent for a minute while a proposal waits for an operator
why: For a minute it looks like a lost region, which would be left automatically. That is shorter than the confirmation time, which starts anew for each fault.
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
