id: E1a
title: Only the GitHub status page reports an incident
why: The status page can block a failover but never triggers one.
catalogue: [E1]
timeline:
  - {at: 0s, fault: status_incident}
lasts: 8m
expect:
  found:
    - {code: GitHubUnwell, subject: acme, within: 35s}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["[I]"]
