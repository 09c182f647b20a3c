id: E1d
title: GitHub is unreachable
why: Without GitHub, arc-monitor can neither confirm an outage nor fail over.
catalogue: [E1]
timeline:
  - {at: 0s, fault: github_unreachable}
lasts: 10m
expect:
  found:
    - {code: GitHubUnwell, subject: acme, within: 35s}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["[I]"]
