id: E5c
title: A listener is polling, but GitHub never assigns it a job
why: GitHub's list of queued jobs alone doesn't prove that a cluster has failed. The standby opens and runs the jobs, without a failover.
catalogue: [E5]
timeline:
  - {at: 0s, fault: jobs_not_offered, cluster: eu-west}
lasts: 22m
expect:
  found:
    - {code: Unexplained, subject: linux@eu-west, reaction: alert, within: 6m}
  switches:
    - {kind: overflow, target: [us-east], outcome: done, within: 6m}
  open: [eu-west, us-east]
never:
  codes: [GitHubUnwell]
  fenced: [eu-west]
sources: [ARC#4443, actions/scaleset#75]
