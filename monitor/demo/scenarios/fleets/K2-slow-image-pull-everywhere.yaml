id: K2
title: A new runner image takes six minutes to pull in every region
why: A pod that is pulling its image is slow, not stalled, and the standby would take just as long.
fleet:
  jobs_every: 30s
  jobs_last: 2m
  nodes: {all: {spare: 3, runners: 8}}
timeline:
  - {at: 30s, fault: image_pull_slow, cluster: all, seconds: 360}
lasts: 14m
expect:
  open: [eu-west]
never:
  switch: true
  paged: true
  closed: [eu-west]
sources: ["design: pods that make progress are slow, not stalled"]
