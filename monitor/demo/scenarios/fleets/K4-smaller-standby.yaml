id: K4
title: Only six of fifteen runners fit on the nodes, and the standby has maxRunners set to 1
why: A failover would trade six runners for one, so both regions stay open.
fleet:
  jobs_every: 6s
  jobs_last: 80s
  max_runners: 30
  limits: {us-east: 1}
  policy: {overflow: on-load}
timeline:
  - {at: 0s, fault: nodes_full, cluster: eu-west, runners: 6}
lasts: 18m
expect:
  opened: {us-east: 6m}
  wait: {at_most: 12m}
never:
  fenced: [eu-west, us-east]
allow: {switches: true}
sources: ["design: never trade more capacity for less"]
