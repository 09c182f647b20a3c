id: K31
title: Some jobs name the pool and the runner group of a region that is down for seven minutes
why: GitHub's API hides their group, but newer jobs overtake them, so the recovered region is reopened for them.
fleet:
  policy: {rescue: auto}
timeline:
  - {at: 0s, fault: job_stream, labels: [linux], group: arc-eu-west}
  - {at: 2m, fault: region_dark, cluster: eu-west}
  - {at: 9m, clear: region_dark}
lasts: 25m
expect:
  wait: {at_most: 1m, since: 14m}
  open: [eu-west, us-east]
never: {fenced: [us-east]}
allow: {switches: true}
sources: [llvm/llvm-project#161535]
