id: P11
title: A cluster rejects arc-monitor's credentials, and its runners stop starting
why: A 401 response doesn't mean that the cluster has failed, and one source can't confirm an outage. The standby opens without a failover.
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
