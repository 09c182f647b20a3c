id: D12a
title: The API server times out, and runners exit as their jobs finish
why: While runners are online and no standby is open, failover needs approval. After the last runner exits, no more jobs can start there.
catalogue: [D12]
fleet:
  policy: {overflow: never}
  jobs_last: 8m
timeline:
  - {at: 0s, fault: api_slow, cluster: eu-west, seconds: 12}
  - {at: 0s, fault: controller_down, cluster: eu-west}
lasts: 25m
expect:
  found:
    - {code: ClusterUnreachable, subject: eu-west, reaction: propose, within: 3m30s}
    - {code: ControlPlaneOverloaded, subject: eu-west, reaction: propose, within: 6m}
  decided:
    - {pool: linux, kind: propose, code: ControlPlaneOverloaded, blocks: [ask-first]}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 15m}
  open: [us-east]
never:
  codes: [RegionDark]
sources: [KBVE#13234]
