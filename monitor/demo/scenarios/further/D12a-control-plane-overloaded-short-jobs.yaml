id: D12a
title: The API server stops answering in time, and runners end with their jobs
why: Without an open standby to compare with, and while runners are online, an operator decides. Once the last one has ended with its job, no job can start there any more.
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
    - {code: ControlPlaneOverloaded, subject: eu-west, reaction: propose, within: 3m30s}
  decided:
    - {pool: linux, kind: propose, code: ControlPlaneOverloaded, blocks: [ask-first]}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 15m}
  open: [us-east]
never:
  codes: [RegionDark]
sources: [KBVE#13234]
