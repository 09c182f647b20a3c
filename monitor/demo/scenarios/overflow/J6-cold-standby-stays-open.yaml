id: J6
title: The active region loses its controller, and both standbys need seven minutes to pull the runner image
why: The second standby is just as cold as the first, which is closer to starting its jobs.
fleet:
  regions: {eu: [eu-west], us: [us-east], ap: [ap-south]}
  jobs_every: 30s
  policy: {overflow: on-load, rescue: auto}
  nodes: {us-east: {spare: 0, pull: [400, 420]}, ap-south: {spare: 0, pull: [400, 420]}}
timeline:
  - {at: 0s, fault: controller_down, cluster: eu-west}
lasts: 9m
expect:
  opened: {us-east: 1m}
never: {closed: [us-east]}
allow: {switches: true}
sources: ["design: guards compare with doing nothing"]
