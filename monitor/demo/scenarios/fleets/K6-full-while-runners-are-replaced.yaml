id: K6
title: A nightly run of 600 short jobs keeps 60 runners busy
why: The pool counts as full even though runners are constantly being replaced.
fleet:
  jobs_every: 0s
  max_runners: 60
timeline:
  - {at: 0s, fault: burst, label: linux, jobs: 600, lasts: 70, spread: 0.5}
lasts: 14m
expect:
  found:
    - {code: AllBusy, subject: linux@eu-west, within: 14m}
  open: [eu-west]
never:
  write: true
  switch: true
  paged: true
  codes: [Unexplained]
sources: ["design: full means that the runners up to the limit are busy"]
