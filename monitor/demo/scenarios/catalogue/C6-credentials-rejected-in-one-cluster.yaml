id: C6
title: One cluster has an outdated GitHub secret
why: The other cluster authenticates with the same GitHub App, so the problem is local. Jobs are queued.
catalogue: [C6]
timeline:
  - {at: 0s, fault: bad_credentials, cluster: eu-west}
expect:
  found:
    - {code: CredentialsRejected, subject: linux@eu-west, within: 1m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 3m30s}
  open: [us-east]
never:
  codes: [CredentialsRejectedEverywhere]
sources: [ARC#4492]
