id: K28
title: A label is added to an installed scale set, and jobs ask for it
why: ARC registers labels only at creation, so only these jobs wait, and neither a failover nor a re-run helps.
fleet:
  policy: {rescue: auto}
timeline:
  - {at: 0s, fault: label_added, cluster: eu-west, scale_set: linux, label: shared}
  - {at: 0s, fault: job_stream, labels: [shared], every: 60}
lasts: 15m
expect:
  found:
    - {code: LabelNotRegistered, subject: linux@eu-west, within: 8m}
  open: [eu-west]
never: {switch: true, write: true, codes: [Unexplained]}
sources: [ARC#4425, ARC#4579]
