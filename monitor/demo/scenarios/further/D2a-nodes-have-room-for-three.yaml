id: D2a
title: Nodes have room for three runners, and jobs need more
why: A job starts wherever another has ended, so no reading shows a full stop. Users wait ever longer beside an empty region.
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
