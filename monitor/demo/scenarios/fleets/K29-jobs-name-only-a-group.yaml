id: K29
title: Some jobs name only the runner group of a region that starts no runners for seven minutes
why: These jobs can run nowhere else, so the region is reopened for them once it has recovered.
fleet:
  policy: {rescue: auto}
timeline:
  - {at: 0s, fault: job_stream, group: arc-eu-west}
  - {at: 2m, fault: runners_pending, cluster: eu-west}
  - {at: 9m, clear: runners_pending}
lasts: 25m
expect:
  wait: {at_most: 1m, since: 12m}
  open: [eu-west, us-east]
never: {fenced: [us-east]}
allow: {switches: true}
sources: [llvm/llvm-project#161535]
