id: P09
title: The key shared by all clusters expires, and a cluster goes down
why: The standby uses the same expired key and can't run jobs, so there is no failover.
timeline:
  - {at: 0s, fault: bad_credentials}
  - {at: 3m, fault: region_dark, cluster: eu-west}
lasts: 14m
expect:
  found:
    - {code: CredentialsRejectedEverywhere, subject: linux, within: 1m30s}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
