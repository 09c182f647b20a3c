id: K3a
title: Webhooks report a queued job whose run has ended; jobs are rare, and later the cluster's API is unreachable
why: A job that newer ones have overtaken does not turn an unreachable API into an outage.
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
