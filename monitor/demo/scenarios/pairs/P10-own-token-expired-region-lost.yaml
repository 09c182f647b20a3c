id: P10
title: arc-monitor's token has expired when a region goes down
why: arc-monitor can't read or change anything on GitHub, and reports this.
timeline:
  - {at: 0s, fault: github_unauthorised}
  - {at: 0s, fault: region_dark, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: GitHubAccessDenied, subject: acme, within: 35s}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [RegionDark]
sources: ["design: several faults at once"]
