id: K22
title: A full pool with a ghost job switches over to a standby that has no nodes yet
why: Every queued job except the ghost will start. None is stranded, so automatic rescue cancels nothing.
fleet:
  policy: {rescue: auto}
  jobs_every: 60s
  nodes: {us-east: {spare: 0}}
timeline:
  - {at: 0s, fault: ghost_jobs, label: linux, repository: api}
  - {at: 4m, fault: burst, label: linux, jobs: 60, lasts: 240}
  - {at: 5m, ask: switchover, target: linux, to: us-east}
lasts: 16m
expect:
  open: [us-east]
never:
  cancel: true
allow: {switches: true}
sources: [tuist/tuist#12673]
