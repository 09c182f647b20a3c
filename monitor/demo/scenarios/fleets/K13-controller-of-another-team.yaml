id: K13
title: The active region goes down, and each cluster has an unrelated controller scaled to 0
why: Only the controller that watches a scale set's namespace affects its health.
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
