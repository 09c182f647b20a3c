id: D6
title: GitHub rejects the runner version used by all clusters
why: The standby uses the same runner image, so failover won't help. It shows no errors yet only because it hasn't started a runner.
catalogue: [D6]
fleet:
  runner_image: ghcr.io/actions/actions-runner:2.334.0
timeline:
  - {at: 0s, fault: runner_version_ended, version: 2.334.0}
lasts: 12m
expect:
  found:
    - {code: ScaleSetOutdated, subject: linux@eu-west, within: 2m30s}
    - {code: StandbyNotReady, subject: linux@us-east, within: 2m30s}
  decided:
    - {pool: linux, blocks: [no-ready-target]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: [ARC#4242, ARC#4601]
