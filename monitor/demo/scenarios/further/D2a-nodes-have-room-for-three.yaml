id: D2a
title: Only three runners fit on the nodes, and jobs need more
why: Jobs still start as others finish, so the region never stalls completely. Queue times keep growing while the standby is idle.
catalogue: [D1]
fleet:
  jobs_every: 10s
timeline:
  - {at: 0s, fault: nodes_full, cluster: eu-west, runners: 3}
lasts: 20m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, reaction: alert, within: 11m}
  switches:
    - {kind: overflow, target: [us-east], outcome: done, within: 11m}
never:
  codes: [GitHubUnwell, Unexplained, AllBusy]
  fenced: [eu-west]
sources: ["design: a member that still runs jobs gets help, and is not fenced"]
