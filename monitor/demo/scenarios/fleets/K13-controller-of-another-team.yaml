id: K13
title: Each cluster has a second controller for another namespace, scaled to 0; then the active region goes down
why: A scale set is judged by the controller that watches its namespace.
timeline:
  - {at: 0s, fault: second_controller, cluster: all, replicas: 0}
  - {at: 5m, fault: region_dark, cluster: eu-west}
lasts: 14m
expect:
  opened: {us-east: 9m}
  wait: {at_most: 1m, since: 11m}
  open: [us-east]
never:
  codes: [ControllerDown]
  blamed: [us-east]
allow: {switches: true}
sources: ["seen with ARC's own controller and flags.watchSingleNamespace"]
