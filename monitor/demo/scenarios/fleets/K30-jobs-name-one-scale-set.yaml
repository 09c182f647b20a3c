id: K30
title: Some jobs ask for one scale set of a pool by label, whose cluster is down and then starts no runners
why: The cluster is reopened for them whenever it looks usable, and stays open while it runs them.
fleet:
  layout: labels
  policy: {serve: all, rescue: auto}
timeline:
  - {at: 0s, fault: job_stream, labels: [linux-eu-west]}
  - {at: 2m, fault: region_dark, cluster: eu-west}
  - {at: 8m, fault: runners_pending, cluster: eu-west}
  - {at: 9m, clear: region_dark}
  - {at: 15m, clear: runners_pending}
lasts: 30m
expect:
  found:
    - {code: JobsPinned, subject: linux, within: 9m}
  wait: {at_most: 1m, since: 20m}
  open: [eu-west, us-east]
never: {fenced: [us-east]}
allow: {switches: true}
sources: [ARC#4515]
