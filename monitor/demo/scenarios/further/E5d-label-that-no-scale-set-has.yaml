id: E5d
title: A workflow adds self-hosted to the scale set name in runs-on
why: No scale set has both labels, so the jobs stay queued. Every cluster is healthy, and failover won't help.
catalogue: [E5]
timeline:
  - {at: 0s, fault: burst, label: [self-hosted, linux], jobs: 3}
lasts: 8m
expect:
  found:
    - {code: JobsUnroutable, subject: linux, within: 7m}
  open: [eu-west]
never:
  switch: true
  codes: [Unexplained]
sources: [ARC#4408]
