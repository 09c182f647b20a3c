id: F3a
title: arc-monitor is missing one permission in a cluster
why: Missing data is not evidence of an outage.
catalogue: [F3]
timeline:
  - {at: 0s, fault: api_forbidden, cluster: eu-west, resource: pods}
lasts: 8m
expect:
  found:
    - {code: ClusterAccessDenied, subject: eu-west, within: 1m}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["[I]"]
