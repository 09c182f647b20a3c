id: K11a
title: A two-runner pool is full and shares a runner group with a pool that has spare capacity
why: The cluster reports busy runners per scale set, so a shared runner group doesn't hide a full pool.
fleet:
  pools: [linux, small]
  limits: {small: 2}
  jobs_last: 90s
timeline: []
lasts: 15m
expect:
  found:
    - {code: AllBusy, subject: small@eu-west, within: 15m}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [Unexplained, AllBusy linux@eu-west]
sources: ["design: counts belong to a scale set"]
