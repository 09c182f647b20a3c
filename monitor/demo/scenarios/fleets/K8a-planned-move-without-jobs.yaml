id: K8a
title: An operator switches over an idle pool, and no jobs arrive
why: The switchover can't be verified without a job, but no jobs are affected.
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
