id: K25b
title: Nodes are drained, and GitHub shows the lost jobs as cancelled within seconds
why: The cluster shows that it took their runners away first, and no user cancelled their runs.
fleet:
  regions: {eu: [eu-west]}
  policy: {mode: propose}
  jobs_last: 3m
  config: {automation: {rescue_lost_jobs: ["acme/*/*"]}}
timeline:
  - {at: 0s, fault: runner_pods_deleted, cluster: eu-west, runners: 3, conclusion: cancelled}
lasts: 6m
expect:
  reruns: 3
never: {switch: true, cancel: true, paged: true}
sources: [ARC#3650, runs-on/runs-on#249]
