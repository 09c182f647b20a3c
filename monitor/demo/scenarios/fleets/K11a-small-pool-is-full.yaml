id: K11a
title: A pool of two runners is full, and shares its runner group with a pool that has room
why: The cluster shows the busy runners of each scale set, so a shared group does not hide a full pool.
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
