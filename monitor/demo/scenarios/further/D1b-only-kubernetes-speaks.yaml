id: D1b
title: Runner pods can't be scheduled, and GitHub provides no job data
why: A single source never triggers an automatic failover, but the jobs that start in the open standby are a second one.
catalogue: [D1]
fleet:
  config: {github: {acme: {sentinel_repositories: []}}}
timeline:
  - {at: 0s, fault: github_pages_fail, page: 1, of: runners}
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 15m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 3m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], within: 5m}
  opened: {us-east: 2m}
never:
  codes: [GitHubUnwell]
sources: ["design: two independent paths must agree"]
