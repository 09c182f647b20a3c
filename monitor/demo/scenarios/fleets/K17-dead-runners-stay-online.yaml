id: K17
title: A region goes down, but GitHub shows its runners as online for five more minutes
why: Opening the standby needs no confirmation, so it doesn't wait for GitHub's runner list.
fleet:
  policy: {rescue: auto}
timeline:
  - {at: 0s, fault: dead_runners_online, seconds: 300}
  - {at: 0s, fault: region_dark, cluster: eu-west}
lasts: 14m
expect:
  opened: {us-east: 90s}
  wait: {at_most: 7m}
  reruns: 1
  open: [us-east]
never:
  fenced: [us-east]
allow: {switches: true}
sources: ["design: open early, close late, bring the jobs along"]
