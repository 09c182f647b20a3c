id: F3
title: arc-monitor's credentials for a cluster expire
why: A 401 response is not evidence that the cluster is unhealthy.
catalogue: [F3]
timeline:
  - {at: 0s, fault: api_unauthorised, cluster: eu-west}
lasts: 10m
expect:
  found:
    - {code: ClusterAccessDenied, subject: eu-west, within: 35s}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [RegionDark, ControllerDown]
sources: ["[I]"]
