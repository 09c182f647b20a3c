id: P11
title: The daemon's credentials for a cluster are refused, and its runners stop starting
why: 401 means unknown, not failed, and one source alone does not prove a fault, so the standby opens, and nothing is fenced.
timeline:
  - {at: 0s, fault: api_unauthorised, cluster: eu-west}
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: ClusterAccessDenied, subject: eu-west, within: 35s}
  opened: {us-east: 6m}
never:
  fenced: [eu-west]
  switch: true
  codes: [RegionDark]
sources: ["design: several faults at once"]
