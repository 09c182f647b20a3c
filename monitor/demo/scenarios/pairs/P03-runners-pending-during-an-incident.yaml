id: P03
title: A region stops starting runners during a GitHub incident
why: Both problems are reported, but failover is on hold until GitHub recovers.
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
  - {at: 0s, fault: status_incident}
lasts: 12m
expect:
  found:
    - {code: GitHubUnwell, subject: acme, within: 35s}
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [github-unwell]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
