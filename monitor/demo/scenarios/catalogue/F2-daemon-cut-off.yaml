id: F2
title: arc-monitor can't reach one cluster
why: Jobs keep starting there, so the cluster is healthy and only monitoring is affected.
catalogue: [F2]
timeline:
  - {at: 0s, fault: api_unreachable, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: ClusterUnreachable, subject: eu-west, within: 35s}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [RegionDark]
sources: ["pytorch/ci-infra: operations.md"]
