id: K33
title: The first runner of a pool takes six minutes, in a pool that can't overflow
why: No start has been seen yet, so the wait may be normal. A failover would strand the jobs and wait for another cold node.
fleet:
  jobs_every: 0s
  policy: {overflow: never}
  nodes:
    all: {boot: [330, 330], pull: [30, 30], events: false}
timeline:
  - {at: 0s, fault: burst, label: linux, jobs: 6, lasts: 60}
lasts: 10m
expect:
  open: [eu-west]
never:
  switch: true
sources: ["design: nothing is learned as normal before a runner has started"]
