id: D1b
title: Runner pods can't be scheduled, and no GitHub source shows whether jobs start or wait
why: One source alone never fences a member. The standby opens, the block names the missing source, and an operator decides.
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
  decided:
    - {pool: linux, kind: hold, code: RunnersPending, blocks: [one-path-only]}
  opened: {us-east: 2m}
never:
  fenced: [eu-west]
  switch: true
  codes: [GitHubUnwell]
sources: ["design: two independent paths must agree"]
