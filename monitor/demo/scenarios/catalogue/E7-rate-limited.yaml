id: E7
title: arc-monitor exhausts its GitHub rate limit
why: Missing data from GitHub is not evidence of an outage, so there is no failover.
catalogue: [E7]
timeline:
  - {at: 0s, fault: github_rate_limited}
lasts: 10m
expect:
  found:
    - {code: GitHubBudget, subject: acme, within: 1m}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [GitHubUnwell, RegionDark]
sources: [runs-on#156]
