id: K8
title: A package is unpublished, and every job in one repository fails after 20 seconds
why: Webhooks show that only one repository is affected, so this is not a cluster problem.
fleet:
  traffic:
    linux: {repositories: [api], runs_per_hour: 100, lasts: 60}
  webhooks: true
timeline:
  - {at: 0s, fault: workflow_broken, repository: api, after: 20}
lasts: 14m
expect:
  open: [eu-west]
never:
  write: true
  switch: true
  paged: true
sources: ["design: page when jobs wait and a person can help"]
