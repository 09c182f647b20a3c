id: E1
title: GitHub returns errors and reports an incident
why: Every region appears to be down, but none is. One alert fires, and failover is on hold.
catalogue: [E1]
timeline:
  - {at: 0s, fault: github_errors, status: 503}
  - {at: 2m, fault: status_incident}
lasts: 10m
expect:
  found:
    - {code: GitHubUnwell, subject: acme, within: 35s}
  decided:
    - {pool: linux, kind: hold}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [RegionDark, ControllerDown]
sources: [ARC#4396]
