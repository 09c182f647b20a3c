id: P31
title: A GitOps tool keeps replacing the listener in a region that stops starting runners
why: Both problems are reported. The one that blocks jobs triggers the failover.
timeline:
  - {at: 0s, fault: gitops_loop, cluster: eu-west, every: 60, scale_set: linux}
  - {at: 2m, fault: runners_pending, cluster: eu-west}
lasts: 18m
expect:
  found:
    - {code: ListenerCrashLoop, subject: linux@eu-west, within: 2m30s}
    - {code: RunnersPending, subject: linux@eu-west, within: 5m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 7m30s}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
