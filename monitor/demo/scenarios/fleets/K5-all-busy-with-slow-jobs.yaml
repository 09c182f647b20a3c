id: K5
title: Jobs run twelve times slower in one region, keeping all runners busy while the standby is idle
why: Queue times keep growing, so arc-monitor opens the standby or pages.
fleet:
  jobs_every: 25s
  max_runners: 6
  config: {clusters: {eu-west: {listener_metrics: true}, us-east: {listener_metrics: true}}}
timeline:
  - {at: 0s, fault: jobs_slow, cluster: eu-west, factor: 12}
lasts: 28m
expect:
  helped_within: 27m
never:
  fenced: [eu-west, us-east]
allow: {switches: true}
sources: ["design: page when jobs wait and a person can help"]
