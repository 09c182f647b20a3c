id: F6c
title: The standby has never started a runner
why: The image tag has no version, so only a drill can show whether GitHub accepts its runners.
catalogue: [F6]
fleet:
  runner_image: registry.example/ci/runner:2026-03
timeline:
  - {at: 36m, ask: drill, target: linux, reason: never tested}
lasts: 42m
expect:
  found:
    - {code: StandbyUntested, subject: linux@us-east, reaction: alert, within: 36m}
  switches:
    - {kind: drill, target: [us-east], outcome: done, within: 37m}
  open: [eu-west]
  healthy: true
never:
  pages: true
sources: ["actions/runner#3768", "KBVE/kbve#12304"]
