id: F1a
title: A region is unreachable for 43 seconds
why: This is shorter than the confirmation period, so the standby only opens temporarily. A 43-second partition caused an unwanted database failover at GitHub on 2018-10-21.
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
