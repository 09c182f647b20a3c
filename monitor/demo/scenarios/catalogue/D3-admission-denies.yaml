id: D3
title: An admission policy rejects runner pods in one cluster
why: Jobs are queued, and the same pods start in the other cluster, so the problem is local.
catalogue: [D3]
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west, reason: AdmissionDenied}
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: [open-bank-oss#908]
