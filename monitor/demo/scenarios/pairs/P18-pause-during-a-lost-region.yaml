id: P18
title: Automation is paused when a region goes down
why: The outage is reported, but there is no failover while the pool is paused.
timeline:
  - {at: 0s, ask: pause, target: linux, reason: network change, for: 1h}
  - {at: 30s, fault: region_dark, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: RegionDark, subject: eu-west, within: 4m}
  decided:
    - {pool: linux, kind: hold, blocks: [paused]}
  answered:
    - {verb: pause, code: ok}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
