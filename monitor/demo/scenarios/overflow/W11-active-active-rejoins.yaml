id: W11
title: One region of an active/active pool starts no runners for 15 minutes, with the settings that setup writes
why: The region looks healthy while it gets no jobs. The first failback shows that it is not, and the second one holds.
fleet:
  layout: active-active
  jobs_every: 30s
  policy: {serve: all, rescue: auto, failback: auto, failback_after: 3m, cooldown: 5m, max_switches_per_day: 48}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
  - {at: 15m, clear: runners_pending}
lasts: 25m
expect:
  open: [eu-west, us-east]
  wait: {at_most: 4m}
never: {closed: [us-east]}
allow: {switches: true}
sources: ["design: fail open"]
