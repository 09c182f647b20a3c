id: K20
title: Runners stop starting, and the stranded jobs of three repositories are re-run
why: With rescue auto no job waits for the broken region, whether its repository is a sentinel or not.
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
