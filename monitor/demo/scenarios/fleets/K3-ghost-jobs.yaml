id: K3
title: GitHub shows three queued jobs that it never assigns, and the pool then goes idle
why: Newer jobs started promptly and no runners are pending, so these jobs don't count against the cluster.
fleet:
  jobs_every: 0s
  config: {clusters: {eu-west: {listener_metrics: true}, us-east: {listener_metrics: true}}}
timeline:
  - {at: 0s, fault: ghost_jobs, label: linux, count: 3}
  - {at: 1m, fault: burst, label: linux, jobs: 2, lasts: 40}
  - {at: 4m, fault: burst, label: linux, lasts: 40}
lasts: 22m
expect:
  open: [eu-west]
never:
  write: true
  switch: true
  paged: true
sources: [pytorch/test-infra#8632, tuist/tuist#11455]
