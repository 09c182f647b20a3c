id: K3a
title: A webhook leaves a stale queued job in a quiet pool, and the cluster's API later becomes unreachable
why: Newer jobs have already run, so the stale job doesn't turn an unreachable API into an outage.
fleet:
  jobs_every: 10m
  webhooks: true
  config: {github: {acme: {sentinel_repositories: []}}}
settle: 12m
timeline:
  - {at: 6m, fault: ghost_jobs, label: linux, run_ended: true}
  - {at: 20m, fault: api_unreachable, cluster: eu-west}
  - {at: 26m, clear: api_unreachable}
lasts: 28m
expect:
  wait: {at_most: 1m}
never:
  switch: true
  paged: true
  closed: [eu-west]
sources: [tuist/tuist#12673]
