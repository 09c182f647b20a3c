id: H11
title: The standby's listener returns while the first cluster is short of nodes
why: Runners that a new listener has only just requested are not late.
fleet:
  policy: {overflow: on-load, rescue: auto}
  jobs_every: 15s
timeline:
  - {at: 0s, fault: nodes_full, runners: 2, cluster: eu-west}
  - {at: 600s, fault: listener_pending, cluster: us-east}
  - {at: 780s, clear: listener_pending}
lasts: 1080s
expect:
  opened: {us-east: 10m}
never:
  codes: [GitHubUnwell]
allow: {switches: true}
sources: [an hour of make harm]
