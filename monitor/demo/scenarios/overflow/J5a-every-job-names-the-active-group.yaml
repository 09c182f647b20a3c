id: J5a
title: Every job names only the runner group of a region that starts no runners for seven minutes
why: No job can ever start on the standby, so the failover gives way when the region has recovered.
fleet:
  jobs_every: 0s
  policy: {rescue: auto}
timeline:
  - {at: 0s, fault: job_stream, group: arc-eu-west}
  - {at: 2m, fault: runners_pending, cluster: eu-west}
  - {at: 9m, clear: runners_pending}
lasts: 15m
expect:
  wait: {at_most: 1m, since: 10m}
  open: [eu-west, us-east]
never: {fenced: [us-east]}
allow: {switches: true}
sources: [llvm/llvm-project#161535]
