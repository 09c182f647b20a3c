id: M2a
title: A proposed failover is approved while the standby is unreachable
why: Even an approved failover needs a ready target. The response explains which check failed.
fleet:
  policy: {mode: propose}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
  - {at: 6m2s, fault: api_slow, cluster: us-east, seconds: 30}
  - {at: 6m40s, ask: approve, target: p-2ea862f8}
lasts: 8m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  answered: [{verb: approve, code: not-wanted-now}]
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["[I]"]
