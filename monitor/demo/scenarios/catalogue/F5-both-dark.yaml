id: F5
title: Both regions are down
why: There is no ready standby, and arc-monitor doesn't fail over between two failed regions.
catalogue: [F5]
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
  - {at: 0s, fault: region_dark, cluster: us-east}
expect:
  found:
    - {code: NoHealthyMember, subject: linux, within: 3m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [no-ready-target]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["[I]"]
