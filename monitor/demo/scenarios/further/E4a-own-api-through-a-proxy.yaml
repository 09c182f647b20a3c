id: E4a
title: The listener's Kubernetes API requests go through a proxy by mistake
why: The listener gets a session but exits because it can't request runners. The other cluster runs the jobs until noProxy is fixed.
catalogue: [E4]
timeline:
  - {at: 0s, fault: api_proxied, cluster: eu-west}
expect:
  found:
    - {code: ListenerCrashLoop, subject: linux@eu-west, within: 2m}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 6m}
  open: [us-east]
never:
  codes: [GitHubUnwell, StaleSession]
sources: [ARC#4218, "ARC PR#2286"]
