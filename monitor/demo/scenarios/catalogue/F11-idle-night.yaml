id: F11
title: No jobs run overnight
why: Zero throughput is not a problem when no jobs are queued.
catalogue: [F11]
fleet:
  jobs_every: 0s
lasts: 30m
expect:
  open: [eu-west]
  healthy: true
never:
  write: true
  switch: true
  pages: true
sources: [ARC#3784]
