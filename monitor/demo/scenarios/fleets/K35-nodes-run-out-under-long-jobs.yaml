id: K35
title: The active region gets no new nodes, and loses a runner whenever one of its long jobs ends
why: Most runners are still busy, but none is replaced. The region is failing, not just full.
fleet:
  jobs_every: 30s
  jobs_last: 9m50s
  max_runners: 60
settle: 11m
timeline:
  - {at: 0s, fault: nodes_full, cluster: eu-west, runners: 2}
lasts: 15m
expect:
  switches:
    - {kind: overflow, target: [us-east], outcome: done, within: 3m}
    - {kind: failover, source: [eu-west], outcome: done, within: 6m}
  open: [us-east]
never:
  fenced: [us-east]
sources: ["benchmark: outages, two nodes left"]
