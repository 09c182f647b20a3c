id: F2a
title: arc-monitor can't reach any cluster
why: When all regions fail at once, the likely cause is arc-monitor's own network.
catalogue: [F2]
timeline:
  - {at: 0s, fault: api_unreachable, cluster: all}
lasts: 10m
expect:
  found:
    - {code: ObserverBlind, subject: arc-monitor, within: 35s}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [RegionDark]
sources: ["Kubernetes: node controller"]
