id: E11
title: GitHub reports running jobs as completed
why: Individual job events are unreliable, so no decision depends on one.
catalogue: [E11]
timeline:
  - {at: 0s, fault: false_completions, cluster: eu-west}
  - {at: 1m, fault: false_completions, cluster: eu-west}
lasts: 10m
expect:
  open: [eu-west]
  healthy: true
never:
  write: true
  switch: true
  pages: true
sources: [actions/runner#4492]
