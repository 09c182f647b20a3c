id: C6a
title: A valid token loses permission to manage runners
why: The token doesn't need replacing, but its owner needs the permission back. The other cluster runs the jobs in the meantime.
catalogue: [C6]
timeline:
  - at: 0s
    fault: bad_credentials
    cluster: eu-west
    answer: "403 Forbidden: You must be an org admin or have the runners and runner groups fine-grained permission."
expect:
  found:
    - {code: CredentialsRejected, subject: linux@eu-west, within: 1m30s}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 3m30s}
  open: [us-east]
never:
  codes: [CredentialsRejectedEverywhere]
sources: ["joryirving/home-ops#9382", ARC#3771]
