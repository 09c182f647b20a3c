id: W12
title: A fenced region is reopened too early and then recovers, while the other one has room for only two runners
why: Once the region starts jobs again it must reopen, because it would be open without the daemon.
fleet:
  layout: active-active
  jobs_every: 15s
  policy: {serve: all, rescue: auto}
timeline:
  - {at: 0s, fault: nodes_full, cluster: eu-west, runners: 2}
  - {at: 10m, fault: runners_pending, cluster: us-east, reason: ImagePullBackOff}
  - {at: 17m, clear: runners_pending}
lasts: 17m45s
expect:
  open: [eu-west, us-east]
never: {}
allow: {switches: true}
sources: ["design: fail open"]
