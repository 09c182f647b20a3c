id: F1a
title: A region is silent for 43 seconds
why: That is shorter than the confirmation time, so the standby only opens for a while. A partition of 43 seconds led to the wrong promotion at GitHub on 2018-10-21.
catalogue: [F1]
timeline:
  - {at: 0s, fault: region_dark, cluster: eu-west}
  - {at: 43s, clear: region_dark}
lasts: 14m
expect:
  open: [eu-west]
  healthy: true
never:
  closed: [eu-west]
  switch: true
sources: [github.blog 2018-10-30]
