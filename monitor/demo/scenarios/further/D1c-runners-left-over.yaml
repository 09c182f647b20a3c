id: D1c
title: ARC still counts exited runners as running
why: The stale runners eventually use up maxRunners. GitHub's runner list shows that they no longer exist.
catalogue: [D1]
fleet:
  jobs_every: 10s
  max_runners: 10
timeline:
  - {at: 0s, fault: runners_left_over, cluster: eu-west}
lasts: 25m
expect:
  found:
    - {code: RunnersOffline, subject: linux@eu-west, within: 16m}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 20m}
  open: [us-east]
never:
  codes: [ReturnedMember, GitHubUnwell]
sources: [ARC#4148, ARC#4197]
