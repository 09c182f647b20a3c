id: K34
title: The active region has room for 16 runners and the standby for 4, in a pool that can't overflow
why: A failover would replace a region that is too small with one that is even smaller.
fleet:
  jobs_every: 5s
  jobs_last: 2m
  max_runners: 60
  limits: {us-east: 4}
  policy: {overflow: never}
timeline:
  - {at: 0s, fault: nodes_full, cluster: eu-west, runners: 16}
lasts: 25m
expect:
  open: [eu-west]
never:
  switch: true
sources: ["design: closing a member removes capacity, so it needs proof"]
