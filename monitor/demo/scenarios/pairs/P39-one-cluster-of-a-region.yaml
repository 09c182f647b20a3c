id: P39
title: One of a region's two clusters goes down, and GitHub returns incomplete lists
why: An incomplete list is treated as missing data. The other sources confirm the outage.
timeline:
  - {at: 0s, fault: github_pages_fail, page: 2}
  - {at: 0s, fault: region_dark, cluster: eu-west}
lasts: 15m
expect:
  found:
    - {code: RegionDark, subject: eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
