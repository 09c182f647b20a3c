id: P35
title: Runners stay idle for an unknown reason during a GitHub incident
why: The incident explains the idle runners, so the region is not considered to have failed.
timeline:
  - {at: 0s, fault: runners_idle, cluster: eu-west}
  - {at: 0s, fault: status_incident}
lasts: 14m
expect:
  found:
    - {code: GitHubUnwell, subject: acme, within: 35s}
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [Unexplained]
sources: ["design: several faults at once"]
