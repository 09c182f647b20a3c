id: D3c
title: Jobs fail within seconds of starting
why: The failing region frees up immediately and keeps attracting jobs. GitHub and the other region are healthy.
catalogue: [D3]
fleet:
  layout: active-active
  policy: {serve: all}
  jobs_every: 5s
  config: {clusters: {eu-west: {listener_metrics: true}, us-east: {listener_metrics: true}}}
timeline:
  - {at: 0s, fault: jobs_failing, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: JobsFail, subject: linux@eu-west, reaction: propose, within: 10m}
never:
  switch: true
  codes: [GitHubUnwell]
sources: [runner-container-hooks#173, ARC#3647]
