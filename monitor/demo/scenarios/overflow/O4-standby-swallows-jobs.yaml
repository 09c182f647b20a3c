id: O4
title: A full pool overflows to a standby whose runner image can't be pulled
why: The standby is closed again while the active region is still running jobs, and it isn't reopened right away.
fleet:
  jobs_every: 15s
  max_runners: 3
  policy: {overflow: on-load}
timeline:
  - {at: 0s, fault: runners_pending, cluster: us-east, reason: ImagePullBackOff}
lasts: 10m
expect:
  switches:
    - {kind: overflow, target: [us-east], outcome: done, within: 4m}
    - {kind: overflow-end, source: [us-east], outcome: done, within: 6m}
  open: [eu-west]
never:
  switch: true
  fenced: [eu-west, us-east]
  closed: [eu-west]
  codes: [BothOpen]
sources: ["design: open early, close late"]
