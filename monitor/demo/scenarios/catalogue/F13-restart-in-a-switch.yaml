id: F13
title: arc-monitor restarts in the middle of a failover
why: The restart falls between the two writes to GitHub. arc-monitor reads the stored switch and the current gates, then finishes the failover.
catalogue: [F13]
timeline:
  - {at: 0s, fault: github_lag, seconds: 30}
  - {at: 0s, fault: runners_pending, cluster: eu-west}
  - {at: 4m35s, daemon: restarted}
lasts: 14m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 4m}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 6m}
  open: [us-east]
never: {}
sources: ["[I]"]
