id: K2b
title: The standby's node group takes five minutes to scale from zero and emits no events
why: A slow first start on an idle cluster is no reason to close it or to page.
fleet:
  jobs_every: 30s
  policy: {rescue: auto}
  nodes:
    us-east: {boot: [270, 270], pull: [30, 30], events: false}
timeline:
  - {at: 0s, fault: controller_down, cluster: eu-west}
lasts: 18m
expect:
  opened: {us-east: 3m}
  wait: {at_most: 3m, since: 12m}
  open: [us-east]
never:
  paged: true
  fenced: [us-east]
  closed: [us-east]
allow: {switches: true, pages: [ControllerDown]}
sources: ["design: a standby's first start gets more time"]
