id: K1b
title: An idle region goes down, and the next jobs are not from a sentinel repository
why: If arc-monitor can't tell whether jobs are queued for an unreachable cluster, it opens the standby or pages.
fleet:
  traffic:
    linux: {repositories: [worker], runs_per_hour: 20, cancelled: 0, after: 360}
  config: {clusters: {eu-west: {listener_metrics: true}, us-east: {listener_metrics: true}}}
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
lasts: 20m
expect:
  helped_within: 18m
never:
  fenced: [us-east]
allow: {switches: true}
sources: ["design: having no work is not evidence of health"]
