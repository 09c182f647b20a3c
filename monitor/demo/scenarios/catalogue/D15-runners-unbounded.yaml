id: D15
title: A scale set without maxRunners accepts every job
why: The missing limit is reported, because GitHub won't reassign the excess jobs to another scale set.
catalogue: [D15]
fleet:
  max_runners: 2147483647
  policy: {mode: observe}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 5m
expect:
  found:
    - {code: RunnersUnbounded, subject: linux@eu-west, within: 2m}
  open: [eu-west]
never:
  write: true
  switch: true
sources: [pytorch/ci-infra#496]
