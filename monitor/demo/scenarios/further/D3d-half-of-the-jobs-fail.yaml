id: D3d
title: Half of the jobs in one cluster fail
why: The same workflows succeed in the other cluster, so this cluster is the cause. Some jobs still succeed there, so an operator decides.
catalogue: [D3]
fleet:
  layout: active-active
  policy: {serve: all}
  jobs_every: 10s
  config: {clusters: {eu-west: {listener_metrics: true}, us-east: {listener_metrics: true}}}
timeline:
  - {at: 0s, fault: jobs_failing, cluster: eu-west, share: 0.5}
lasts: 30m
expect:
  found:
    - {code: JobsFail, subject: linux@eu-west, reaction: alert, within: 25m}
never:
  switch: true
  pages: true
  codes: [GitHubUnwell]
sources: [ARC#3794, ARC#3828]
