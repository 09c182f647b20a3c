id: P12
title: The standby rejects arc-monitor's credentials when the active region goes down
why: A standby that can't be checked doesn't count as ready.
timeline:
  - {at: 0s, fault: api_unauthorised, cluster: us-east}
  - {at: 1m, fault: region_dark, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: ClusterAccessDenied, subject: us-east, within: 35s}
    - {code: RegionDark, subject: eu-west, within: 4m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [no-ready-target]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
