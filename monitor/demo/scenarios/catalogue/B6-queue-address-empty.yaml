id: B6
title: GitHub creates sessions without a message queue URL
why: The same error in every cluster at once points to GitHub, even if its status page shows no incident.
catalogue: [B6]
timeline:
  - {at: 0s, fault: queue_url_empty}
lasts: 12m
expect:
  found:
    - {code: SameFaultEverywhere, subject: linux, within: 1m30s}
  decided:
    - {pool: linux, kind: hold}
  open: [eu-west]
never:
  write: true
  switch: true
sources: [ARC#4370]
