id: P14
title: arc-monitor regains connectivity, and one region is still down
why: The full confirmation period starts when connectivity returns.
timeline:
  - {at: 0s, fault: api_unreachable, cluster: all}
  - {at: 1m, fault: region_dark, cluster: eu-west}
  - {at: 5m, clear: api_unreachable}
lasts: 18m
expect:
  found:
    - {code: ObserverBlind, subject: arc-monitor, within: 35s}
    - {code: RegionDark, subject: eu-west, within: 4m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 6m30s}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
