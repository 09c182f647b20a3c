id: K24
title: The active region is short of nodes, and the standby can't pull the image of its job pods
why: A job that waits for its pod does not show that the standby works, so the region that runs jobs stays open.
fleet:
  jobs_every: 15s
  policy: {overflow: on-load}
timeline:
  - {at: 0s, fault: job_pods_pending, cluster: us-east, reason: ImagePullBackOff}
  - {at: 0s, fault: nodes_full, cluster: eu-west, runners: 3}
lasts: 15m
expect:
  open: [eu-west]
never: {fenced: [eu-west]}
allow: {switches: true}
sources: [ARC#3232]
