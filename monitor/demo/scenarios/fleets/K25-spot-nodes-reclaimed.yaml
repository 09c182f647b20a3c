id: K25
title: Spot nodes of the only cluster are reclaimed, and the lost jobs are re-run
why: The operator has listed the workflows, and the cluster shows that it took their runners away.
fleet:
  regions: {eu: [eu-west]}
  policy: {mode: propose}
  jobs_last: 3m
  config: {automation: {rescue_lost_jobs: ["acme/*/*"]}}
timeline:
  - {at: 0s, fault: nodes_reclaimed, cluster: eu-west, runners: 3, silent: true}
  - {at: 8m, fault: nodes_reclaimed, cluster: eu-west, runners: 2, silent: true}
lasts: 22m
expect:
  reruns: 5
never: {switch: true, cancel: true, paged: true}
sources: [ARC#1200, ARC#4618]
