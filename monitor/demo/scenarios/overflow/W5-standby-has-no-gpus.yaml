id: W5
title: The active region goes down, and a GPU pool in the same runner groups has maxRunners 0 in the standby
why: The GPU jobs have no region either way, which is no reason to keep the other pool's jobs from a ready standby.
fleet:
  pools: [linux, gpu]
  traffic: {gpu: {runs_per_hour: 2, jobs: 1, after: 7200}}
  limits: {gpu@eu-west: 4, gpu@us-east: 0}
settled: [MaxRunnersZero, StandbyNotReady]
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
lasts: 8m
expect:
  opened: {us-east: 1m}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], within: 3m}
never: {}
sources: ["design: guards compare with doing nothing"]
