id: A9
title: A failed region recovers
why: The new active region stays open. The recovered region stays closed, so the two don't compete for jobs or a session.
catalogue: [A9]
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
  - {at: 14m, clear: region_dark}
lasts: 28m
expect:
  found:
    - {code: RegionDark, subject: eu-west, within: 3m}
    - {code: ReturnedMember, subject: linux@eu-west, within: 17m}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: [ARC#3351]
