id: F9
title: A failed cluster is rebuilt with new IDs
why: The cluster is healthy again but hasn't run any jobs yet. It is a standby until an operator fails back.
catalogue: [F9]
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
  - {at: 12m, clear: region_dark}
  - {at: 13m, fault: cluster_rebuilt, cluster: eu-west}
lasts: 28m
expect:
  found:
    - {code: RegionDark, subject: eu-west, within: 3m30s}
    - {code: ReturnedMember, subject: linux@eu-west, within: 16m}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: ["pytorch/ci-infra: cluster-recreation.md"]
