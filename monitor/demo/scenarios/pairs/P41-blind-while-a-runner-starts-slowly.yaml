id: P41
title: A cluster's API is unreachable while its few runners are starting slowly
why: A runner registers before its pod starts, so a runner that isn't online yet doesn't count as lost.
fleet:
  jobs_every: 150s
timeline:
  - {at: 0s, fault: api_unreachable, cluster: eu-west}
  - {at: 1m, fault: runners_slow, cluster: eu-west, seconds: 200}
  - {at: 9m, clear: runners_slow}
lasts: 15m
expect:
  found:
    - {code: ClusterUnreachable, subject: eu-west, within: 1m30s}
never:
  fenced: [eu-west]
  switch: true
sources: ["design: several faults at once"]
