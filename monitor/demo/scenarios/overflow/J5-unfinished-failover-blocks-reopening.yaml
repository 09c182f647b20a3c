id: J5
title: The standby breaks while a failover waits for its first job, and the source recovers
why: Without the daemon the first region runs all jobs again after three minutes.
fleet:
  jobs_every: 10s
  pools: [linux, gpu]
  policy: {overflow: on-load, rescue: auto}
timeline:
  - {at: 0s, fault: controller_down, cluster: eu-west}
  - {at: 2m, fault: runners_pending, cluster: us-east, reason: ImagePullBackOff}
  - {at: 3m, clear: controller_down}
  - {at: 9m, clear: runners_pending}
lasts: 14m
expect:
  wait: {at_most: 7m, since: 4m}
never: {}
allow: {switches: true}
sources: ["design: guards compare with doing nothing"]
