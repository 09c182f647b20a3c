id: F1b
title: Both clusters in one of two active regions go down
why: Clusters in a region fail together, so this counts as one regional outage. Both gates are closed in turn, and the cool-down doesn't delay the second.
catalogue: [F1]
fleet:
  regions: {eu: [eu-west, eu-north], us: [us-east]}
  layout: active-active
  policy: {serve: all}
timeline:
  - {at: 0s, fault: region_dark, cluster: eu}
expect:
  found:
    - {code: RegionDark, subject: eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], outcome: done, within: 5m30s}
    - {kind: failover, source: [eu-north], outcome: done, within: 6m30s}
  open: [us-east]
never:
  codes: [SameFaultEverywhere, GitHubUnwell]
sources: ["design: a region's clusters fail together"]
