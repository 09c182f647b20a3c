id: A5
title: GitHub rejects every listener's session within minutes
why: Independent clusters don't lose their sessions at the same time. The cause is at GitHub, so failover won't help.
catalogue: [A5]
timeline:
  - {at: 0s, fault: conflict_everywhere}
expect:
  found:
    - {code: ConflictEverywhere, subject: linux, within: 35s}
  decided:
    - {pool: linux, kind: hold}
  open: [eu-west]
never:
  write: true
  switch: true
sources: [ARC#3922]
