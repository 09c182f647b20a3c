id: P01
title: A region goes down during a GitHub incident
why: During an incident, a regional outage can't be distinguished from a GitHub failure, so failover is on hold.
timeline:
  - {at: 0s, fault: status_incident}
  - {at: 30s, fault: region_dark, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: GitHubUnwell, subject: acme, within: 35s}
    - {code: RegionDark, subject: eu-west, within: 4m}
  decided:
    - {pool: linux, kind: hold, blocks: [github-unwell]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
