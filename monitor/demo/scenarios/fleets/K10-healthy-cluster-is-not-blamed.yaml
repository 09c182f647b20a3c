id: K10
title: One of two active clusters runs out of capacity while two of its three pools are idle
why: Jobs queued in one cluster don't count against the other, and idle pools don't block the failover.
fleet:
  pools: [linux, windows, nightly]
  layout: active-active
  policy: {serve: all}
  max_runners: 16
  jobs_every: 0s
  traffic:
    linux: {repositories: [web], jobs: 1, lasts: 600, spread: 0.1, cancelled: 0, failing: 0}
settle: 15m
timeline:
  - {at: 0s, fault: runners_pending, cluster: us-east}
lasts: 16m
expect:
  found:
    - {code: RunnersPending, subject: linux@us-east, within: 10m}
  open: [eu-west]
never:
  blamed: [eu-west]
  closed: [eu-west]
allow: {switches: true}
sources: ["design: counts belong to a scale set"]
