id: O6
title: In propose mode, an operator approves an overflow for a full pool
why: The proposal doesn't page anyone, and the standby closes again without a second approval.
fleet:
  jobs_every: 25s
  max_runners: 6
  policy: {mode: propose, overflow: on-load}
timeline:
  - {at: 0s, fault: jobs_slow, cluster: eu-west, factor: 6}
  - {at: 4m30s, ask: approve, target: p-fecdd3c3}
  - {at: 5m, clear: jobs_slow}
lasts: 20m
expect:
  answered:
    - {verb: approve, code: ok}
  switches:
    - {kind: overflow, target: [us-east], outcome: done, within: 5m}
    - {kind: overflow-end, source: [us-east], outcome: done, within: 18m}
  open: [eu-west]
never:
  switch: true
  paged: true
sources: [actions/runner#1665]
