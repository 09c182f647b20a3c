id: P05
title: A region goes down while GitHub is unreachable
why: Without GitHub, the outage can't be confirmed and the gates can't be changed.
timeline:
  - {at: 0s, fault: github_unreachable}
  - {at: 0s, fault: region_dark, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: GitHubUnwell, subject: acme, within: 35s}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [RegionDark]
sources: ["design: several faults at once"]
