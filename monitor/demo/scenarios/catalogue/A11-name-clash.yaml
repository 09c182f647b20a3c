id: A11
title: A second organization uses the same scale set name in one cluster
why: Only one of the two can have a listener. The standby is misconfigured, but no jobs are affected.
catalogue: [A11]
fleet:
  config: {pools: {linux: {members: [{cluster: eu-west, runner_group: arc-eu-west, namespace: arc-runners}, {cluster: us-east, runner_group: arc-us-east, namespace: arc-runners}]}}}
timeline:
  - {at: 0s, fault: name_clash, cluster: us-east, scale_set: linux}
lasts: 10m
expect:
  found:
    - {code: NameTaken, subject: linux@us-east, within: 1m}
  open: [eu-west]
never:
  write: true
  switch: true
sources: [ARC#3587]
