id: D12
title: The API server stops answering in time, no runner starts, and running ones live on
why: Moving jobs away may help the control plane, and so may waiting. Without an open standby to compare with, an operator decides, even in mode auto.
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
    - {code: ControlPlaneOverloaded, subject: eu-west, reaction: propose, within: 3m30s}
  decided:
    - {pool: linux, kind: propose, code: ControlPlaneOverloaded, blocks: [ask-first]}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [RegionDark]
sources: [KBVE#13234]
