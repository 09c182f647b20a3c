id: D3b
title: A quota allows three runner pods, and the other runners fail permanently
why: Some jobs still start, but queue times keep growing, so the standby opens too.
catalogue: [D3]
fleet:
  jobs_every: 10s
timeline:
  - {at: 0s, fault: runner_quota, cluster: eu-west, runners: 3}
lasts: 20m
expect:
  found:
    - {code: SlotsLost, subject: linux@eu-west, within: 5m}
  switches:
    - {kind: overflow, target: [us-east], outcome: done, within: 11m}
never:
  codes: [GitHubUnwell]
  fenced: [eu-west]
sources: [ARC#3191, ARC#3629]
