id: F6
title: The standby is down when it is needed
why: With no ready standby, the active cluster stays open and an operator is paged.
catalogue: [F6]
timeline:
  - {at: 0s, fault: region_dark, cluster: us-east}
  - {at: 2m, fault: runners_pending, cluster: eu-west}
expect:
  found:
    - {code: StandbyNotReady, subject: linux@us-east, within: 1m}
    - {code: RunnersPending, subject: linux@eu-west, within: 5m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [no-ready-target]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["[I]"]
