id: P29
title: The region recovers just before the outage is confirmed
why: An outage that ends before it is confirmed doesn't trigger a failover.
timeline:
  - {at: 0s, fault: controller_down, cluster: eu-west}
  - {at: 1m40s, clear: controller_down}
lasts: 12m
expect:
  found:
    - {code: ControllerDown, subject: eu-west, within: 1m}
  open: [eu-west]
never:
  closed: [eu-west]
  switch: true
sources: ["design: several faults at once"]
