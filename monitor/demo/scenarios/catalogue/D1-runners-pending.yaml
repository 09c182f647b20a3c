id: D1
title: Runner pods can't be scheduled in the active region
why: The listener keeps accepting jobs, but GitHub confirms that none are starting. The standby is ready.
catalogue: [D1]
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  decided:
    - {pool: linux, kind: hold, code: RunnersPending, blocks: [not-confirmed]}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never:
  codes: [GitHubUnwell, StandbyNotReady]
sources: [pytorch/ci-infra#499, ARC#4515]
