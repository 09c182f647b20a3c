id: K20
title: Runners stop starting, and stranded jobs in three repositories are re-run
why: With rescue set to auto, no job stays stuck in the failed region, even outside the sentinel repositories.
fleet:
  policy: {rescue: auto}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 12m
expect:
  wait: {at_most: 6m}
  reruns: 3
  open: [us-east]
never:
  fenced: [us-east]
allow: {switches: true}
sources: [ARC#4027, ARC#4602]
