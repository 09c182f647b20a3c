id: F2b
title: Requests to one cluster time out
why: Jobs keep starting there, so the cluster is working despite its slow API.
catalogue: [F2]
timeline:
  - {at: 0s, fault: api_slow, cluster: eu-west, seconds: 12}
lasts: 10m
expect:
  found:
    - {code: ClusterUnreachable, subject: eu-west, within: 1m}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [RegionDark]
sources: ["[I]"]
