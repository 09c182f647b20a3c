id: K21
title: GitHub keeps assigning jobs, including re-runs, to the closed region for 90 seconds
why: These jobs are stranded too. A re-run that lands in the closed region is retried after a delay.
fleet:
  policy: {rescue: auto}
timeline:
  - {at: 0s, fault: routing_lag, seconds: 90}
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 15m
expect:
  wait: {at_most: 9m}
  reruns: 3
  open: [us-east]
never:
  fenced: [us-east]
allow: {switches: true}
sources: [actions/runner#2512, actions/runner#4429]
