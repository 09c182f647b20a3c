id: F7
title: The active region fails and recovers every two minutes
why: Each outage is too short to trigger a failover. The standby opens, and an alert reports the flapping.
catalogue: [F7]
timeline:
  - {at: 0m, fault: controller_down, cluster: eu-west}
  - {at: 1m, clear: controller_down}
  - {at: 4m, fault: controller_down, cluster: eu-west}
  - {at: 5m, clear: controller_down}
  - {at: 8m, fault: controller_down, cluster: eu-west}
  - {at: 9m, clear: controller_down}
  - {at: 12m, fault: controller_down, cluster: eu-west}
  - {at: 13m, clear: controller_down}
  - {at: 16m, fault: controller_down, cluster: eu-west}
  - {at: 17m, clear: controller_down}
lasts: 22m
expect:
  found:
    - {code: ControllerDown, subject: eu-west, within: 1m30s}
    - {code: Flapping, subject: linux@eu-west, reaction: alert, within: 10m}
  open: [eu-west]
never:
  closed: [eu-west]
  switch: true
sources: [ARC#3922, ARC#4488]
