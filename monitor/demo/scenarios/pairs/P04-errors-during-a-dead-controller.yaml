id: P04
title: GitHub fails while a controller is down
why: The cluster has failed, but the gates can't be changed while GitHub is down.
timeline:
  - {at: 0s, fault: controller_down, cluster: eu-west}
  - {at: 0s, fault: github_errors}
lasts: 12m
expect:
  found:
    - {code: GitHubUnwell, subject: acme, within: 35s}
    - {code: ControllerDown, subject: eu-west, within: 1m30s}
  decided:
    - {pool: linux, kind: hold, blocks: [github-unwell]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
