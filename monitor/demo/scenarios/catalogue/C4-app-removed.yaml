id: C4
title: The GitHub App is removed, locking out all listeners and arc-monitor
why: GitHub rejects the credentials in every cluster, including the standby.
catalogue: [C4]
timeline:
  - {at: 0s, fault: bad_credentials}
  - {at: 0s, fault: github_unauthorised}
lasts: 12m
expect:
  found:
    - {code: GitHubAccessDenied, subject: acme, within: 1m}
    - {code: CredentialsRejectedEverywhere, subject: linux, within: 1m30s}
  decided:
    - {pool: linux, kind: hold}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["pytorch/ci-infra: arc-fork-build-deploy.md"]
