id: C4a
title: Only arc-monitor's own token expires
why: This affects monitoring, not the regions.
catalogue: [C4]
timeline:
  - {at: 0s, fault: github_unauthorised}
lasts: 8m
expect:
  found:
    - {code: GitHubAccessDenied, subject: acme, within: 35s}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [GitHubUnwell]
sources: ["[I]"]
