id: P37
title: arc-monitor restarts while a region is down
why: Evidence isn't kept across restarts. arc-monitor confirms the outage again, then fails over.
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
  - {at: 1m30s, daemon: restarted}
lasts: 17m
expect:
  found:
    - {code: RegionDark, subject: eu-west, within: 5m}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 7m}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
