id: P20
title: The standby is drained when the active region goes down
why: arc-monitor doesn't open a cluster that an operator has drained.
timeline:
  - {at: 0s, ask: drain, target: linux@us-east, reason: upgrade}
  - {at: 1m, fault: region_dark, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: RegionDark, subject: eu-west, within: 4m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [no-ready-target]}
  switches:
    - {kind: drain, source: [us-east], outcome: done, within: 1m}
  answered:
    - {verb: drain, code: ok}
  open: [eu-west]
never: {}
sources: ["design: several faults at once"]
