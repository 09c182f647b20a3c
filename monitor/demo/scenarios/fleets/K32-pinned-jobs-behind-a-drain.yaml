id: K32
title: An operator drains the cluster that some jobs ask for by a label of its own
why: The drain is respected, so the daemon reports the jobs and the command that opens the cluster.
fleet:
  layout: labels
  policy: {serve: all}
timeline:
  - {at: 0s, fault: job_stream, labels: [linux-eu-west]}
  - {at: 1m, ask: drain, target: eu-west, reason: upgrade}
lasts: 15m
expect:
  found:
    - {code: JobsPinned, subject: linux, within: 6m}
  open: [us-east]
never: {fenced: [us-east], codes: [Unexplained]}
allow: {switches: true}
sources: [ARC#4515]
