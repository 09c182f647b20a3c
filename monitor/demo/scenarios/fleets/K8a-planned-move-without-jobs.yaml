id: K8a
title: An operator switches an idle pool over, and no job follows
why: The switch can't be verified without a job, but no user is waiting.
fleet:
  jobs_every: 0s
timeline:
  - {at: 0s, ask: switchover, target: linux, to: us-east, reason: maintenance}
lasts: 20m
expect:
  switches:
    - {kind: switchover, source: [eu-west], target: [us-east], within: 1m}
  open: [us-east]
never:
  paged: true
sources: ["design: page when jobs wait and a person can help"]
