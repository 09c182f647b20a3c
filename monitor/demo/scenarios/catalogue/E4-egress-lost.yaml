id: E4
title: One cluster loses connectivity to GitHub
why: Jobs are queued and the other clusters can reach GitHub, so the problem is local.
catalogue: [E4]
timeline:
  - {at: 0s, fault: egress_lost, cluster: eu-west}
expect:
  found:
    - {code: ListenerCrashLoop, subject: linux@eu-west, within: 2m}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 6m}
  open: [us-east]
never:
  codes: [GitHubUnwell]
sources: [ARC#4396]
