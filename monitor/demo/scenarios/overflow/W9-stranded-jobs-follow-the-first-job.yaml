id: W9
title: The active region goes down, and the standby starts jobs before the outage is confirmed
why: The standby has proved itself, so the stranded jobs are re-run there without waiting for the failover.
fleet:
  jobs_every: 10s
  policy: {rescue: auto}
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
lasts: 6m
expect:
  switches:
    - {kind: shed, source: [eu-west], within: 90s}
    - {kind: failover, source: [eu-west], target: [us-east], within: 3m}
  reruns: 1
  wait: {at_most: 2m}
never: {}
sources: ["design: open early, close for a while"]
