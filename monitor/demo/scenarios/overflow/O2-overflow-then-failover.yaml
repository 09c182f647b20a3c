id: O2
title: A region goes down, and the standby starts running its jobs
why: The standby opens within a minute. Once it is starting jobs, the failed region is closed and fenced.
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
lasts: 6m
expect:
  switches:
    - {kind: overflow, target: [us-east], outcome: done, within: 1m}
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 3m}
  open: [us-east]
never:
  switch: true
  codes: [BothOpen, GateNotAsDesired]
sources: ["design: open early, close late"]
