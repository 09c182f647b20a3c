id: M1
title: Observe mode
why: arc-monitor reports what it would do and changes nothing.
fleet:
  policy: {mode: observe}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 10m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  decided:
    - {pool: linux, kind: alert, code: RunnersPending, blocks: [mode-observe]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["[I]"]
