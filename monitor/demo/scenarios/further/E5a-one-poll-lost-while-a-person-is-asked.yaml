id: E5a
title: One Kubernetes API request fails while a proposal is waiting for approval
why: The existing problem still needs an operator's decision. One missed poll doesn't prove that the region is down.
catalogue: [E5]
fleet:
  config: {github: {acme: {actions_service: true}}}
timeline:
  - {at: 0s, fault: scale_blocked, cluster: eu-west, scale_set: linux}
  - {at: 8m2s, fault: api_slow, cluster: eu-west, seconds: 30}
  - {at: 8m17s, clear: api_slow}
lasts: 14m
expect:
  found:
    - {code: JobsBoundInVain, subject: linux@eu-west, reaction: propose, within: 4m30s}
  decided:
    - {pool: linux, kind: propose, code: JobsBoundInVain, blocks: [ask-first]}
  opened: {us-east: 4m}
never:
  fenced: [eu-west]
  switch: true
  codes: [RegionDark]
sources: [ARC#3420]
