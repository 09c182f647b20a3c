id: E1c
title: GitHub requests time out
why: A timeout from GitHub blocks failover, just like an error.
catalogue: [E1]
timeline:
  - {at: 0s, fault: github_slow, seconds: 12}
lasts: 8m
expect:
  found:
    - {code: GitHubUnwell, subject: acme, within: 1m}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["[I]"]
