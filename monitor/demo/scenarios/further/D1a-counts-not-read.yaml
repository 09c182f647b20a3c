id: D1a
title: Runner pods can't be scheduled, and GitHub's runner list is unavailable
why: Job starts can't be checked without the list, but GitHub's queued jobs confirm what the cluster reports.
catalogue: [D1]
timeline:
  - {at: 0s, fault: github_pages_fail, page: 1, of: runners}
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
sources: ["design: two independent paths must agree"]
