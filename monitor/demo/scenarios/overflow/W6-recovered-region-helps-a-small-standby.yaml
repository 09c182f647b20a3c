id: W6
title: The first region recovers after a failover to a standby that is too small
why: The recovered region would be open without the daemon, so it opens for load even with the default settings.
fleet:
  jobs_every: 10s
  limits: {us-east: 3}
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
  - {at: 4m, clear: region_dark}
lasts: 14m
expect:
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], within: 3m}
  open: [eu-west, us-east]
  wait: {at_most: 2m, since: 7m}
never: {}
sources: ["design: fail open"]
