id: F5a
title: Both regions fail, and GitHub-hosted runners take over until one recovers
why: The pool's last resort costs money, so jobs return as soon as a region can run them, regardless of the failback policy.
catalogue: [F5]
fleet:
  layout: name-per-cluster
  config:
    pools:
      linux: {last_resort: ubuntu-latest, last_resort_cost: $0.006 a minute}
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
  - {at: 0s, fault: region_dark, cluster: us-east}
  - {at: 12m, clear: region_dark, cluster: us-east}
lasts: 24m
expect:
  found:
    - {code: NoHealthyMember, subject: linux, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [github-hosted], outcome: done, within: 5m30s}
    - {kind: failback, source: [github-hosted], target: [us-east], outcome: done, within: 20m}
  open: [us-east]
never: {}
sources: [apache/texera#7172, actions/runner#1969]
