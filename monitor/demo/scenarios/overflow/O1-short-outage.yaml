id: O1
title: Runner pods can't be scheduled for 100 seconds
why: The standby opens without confirmation and closes again automatically. The outage is too short for a failover or a page.
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
  - {at: 100s, clear: runners_pending}
lasts: 10m
expect:
  switches:
    - {kind: overflow, target: [us-east], outcome: done, within: 100s}
    - {kind: overflow-end, source: [us-east], outcome: done, within: 8m}
  open: [eu-west]
  healthy: true
never:
  switch: true
  paged: true
  closed: [eu-west]
  codes: [BothOpen, GateNotAsDesired]
sources: ["design: open early, close late"]
