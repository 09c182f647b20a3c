id: P19
title: The pause expires, and the region is still down
why: Every pause expires, and the decision is then based on current evidence.
timeline:
  - {at: 0s, ask: pause, target: linux, reason: network change, for: 8m}
  - {at: 30s, fault: region_dark, cluster: eu-west}
lasts: 15m
expect:
  found:
    - {code: RegionDark, subject: eu-west, within: 4m}
  decided:
    - {pool: linux, kind: hold, blocks: [paused]}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 9m30s}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
