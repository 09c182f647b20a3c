id: P32
title: GitHub rejects every session, and one region also goes down
why: The rejected sessions are a GitHub problem, and the standby wouldn't get a session either.
timeline:
  - {at: 0s, fault: conflict_everywhere}
  - {at: 2m, fault: region_dark, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: ConflictEverywhere, subject: linux, within: 35s}
  decided:
    - {pool: linux, kind: hold}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
