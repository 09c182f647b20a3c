id: P23
title: GitHub is slow, and a region stops starting runners
why: Slow responses are still valid, so the failover goes ahead.
timeline:
  - {at: 0s, fault: github_slow, seconds: 3}
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 15m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never:
  codes: [GitHubUnwell]
sources: ["design: several faults at once"]
