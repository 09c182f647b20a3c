id: P41
title: A cluster's API does not answer while its few runners start slowly
why: A runner is registered before its pod runs. That it is not online yet does not mean that it went offline.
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
