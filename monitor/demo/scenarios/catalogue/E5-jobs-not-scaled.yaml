id: E5
title: A listener has assigned jobs and free capacity but doesn't scale up
why: GitHub's job count may be wrong, and a restart or failover may not fix that. Failover therefore needs approval.
catalogue: [E5]
fleet:
  config: {github: {acme: {actions_service: true}}}
timeline:
  - {at: 0s, fault: scale_blocked, cluster: eu-west, scale_set: linux}
  - {at: 13m, ask: approve, target: p-1c1259b7}
lasts: 18m
expect:
  found:
    - {code: JobsBoundInVain, subject: linux@eu-west, reaction: propose, within: 4m30s}
  decided:
    - {pool: linux, kind: propose, code: JobsBoundInVain, blocks: [ask-first]}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 14m}
  answered:
    - {verb: approve, code: ok}
  open: [us-east]
never: {}
sources: [ARC#3420, ARC#3953]
