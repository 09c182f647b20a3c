id: P22
title: The GitHub rate limit is exhausted when a region stops starting runners
why: There is no data from GitHub, and the cluster alone can't confirm the outage.
timeline:
  - {at: 0s, fault: github_rate_limited}
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: GitHubBudget, subject: acme, within: 1m}
  decided:
    - {pool: linux, kind: hold, blocks: [github-unwell]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
