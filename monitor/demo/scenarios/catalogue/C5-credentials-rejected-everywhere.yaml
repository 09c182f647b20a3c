id: C5
title: The key shared by all clusters expires
why: The standby uses the same expired key, so failover won't help.
catalogue: [C5]
timeline:
  - {at: 0s, fault: bad_credentials}
expect:
  found:
    - {code: CredentialsRejectedEverywhere, subject: linux, within: 1m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [correlated]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: [ARC#3269, ARC#1376]
