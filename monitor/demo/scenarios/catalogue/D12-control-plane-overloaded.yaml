id: D12
title: The API server times out while existing runners keep running
why: The control plane may recover with or without a failover. With no open standby to compare against, failover needs approval, even in auto mode.
catalogue: [D12]
fleet:
  policy: {overflow: never}
  jobs_last: 40m
timeline:
  - {at: 0s, fault: api_slow, cluster: eu-west, seconds: 12}
  - {at: 0s, fault: controller_down, cluster: eu-west}
lasts: 14m
expect:
  found:
    - {code: ClusterUnreachable, subject: eu-west, reaction: propose, within: 3m30s}
    - {code: ControlPlaneOverloaded, subject: eu-west, reaction: propose, within: 6m}
  decided:
    - {pool: linux, kind: propose, code: ControlPlaneOverloaded, blocks: [ask-first]}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [RegionDark]
sources: [KBVE#13234]
