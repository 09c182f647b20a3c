id: A1
title: A scale set is installed twice with the same name and runner group
why: One of the two listeners holds the session, so jobs still run and a failover wouldn't fix anything.
catalogue: [A1]
timeline:
  - {at: 0s, fault: session_conflict, cluster: us-east, victim: eu-west, scale_set: linux}
lasts: 10m
expect:
  found:
    - {code: DuplicateScaleSet, subject: linux@eu-west, within: 35s}
  decided:
    - {pool: linux, kind: alert, code: DuplicateScaleSet}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [ConflictEverywhere, GitHubUnwell, Unexplained]
sources: [ARC#3351, ARC#2905]
