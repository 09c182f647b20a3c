id: P21
title: The GitHub status page is unreachable when a region goes down
why: The status page showed no incident before it became unreachable, so it doesn't block the failover. The other two sources confirm the outage.
timeline:
  - {at: 0s, fault: status_unreachable}
  - {at: 0s, fault: region_dark, cluster: eu-west}
lasts: 14m
expect:
  found:
    - {code: RegionDark, subject: eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 5m30s}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
