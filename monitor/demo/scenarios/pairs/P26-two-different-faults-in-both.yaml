id: P26
title: The active region stops starting runners, and the standby's controller is down
why: The two problems are unrelated, but there is still no ready standby.
timeline:
  - {at: 0s, fault: controller_down, cluster: us-east}
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: ControllerDown, subject: us-east, within: 1m30s}
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [no-ready-target]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
