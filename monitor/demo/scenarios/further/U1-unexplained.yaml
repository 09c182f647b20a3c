id: U1
title: Runners start but never get jobs, for an unknown reason
why: Two independent sources confirm that jobs are queued in only one region. GitHub is healthy and the standby is ready, so failover doesn't need a known cause.
catalogue: [E2]
timeline:
  - {at: 0s, fault: runners_idle, cluster: eu-west}
expect:
  found:
    - {code: Unexplained, subject: linux@eu-west, reaction: switch-member, within: 6m30s}
  decided:
    - {pool: linux, kind: hold, code: Unexplained, blocks: [not-confirmed]}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 9m}
  open: [us-east]
never:
  codes: [GitHubUnwell, RunnersPending, ReturnedMember]
sources: [ARC#4396, ARC#3595]
