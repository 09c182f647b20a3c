id: P36
title: Runners stay idle for an unknown reason, and the standby is down
why: The outage is confirmed, but there is nowhere to fail over to.
timeline:
  - {at: 0s, fault: region_dark, cluster: us-east}
  - {at: 0s, fault: runners_idle, cluster: eu-west}
lasts: 14m
expect:
  found:
    - {code: Unexplained, subject: linux@eu-west, within: 6m30s}
    - {code: StandbyNotReady, subject: linux@us-east, within: 1m}
  decided:
    - {pool: linux, kind: hold, code: Unexplained, blocks: [no-ready-target]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
