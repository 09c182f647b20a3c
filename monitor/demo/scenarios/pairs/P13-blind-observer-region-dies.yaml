id: P13
title: arc-monitor can't reach any cluster, and one region really is down
why: arc-monitor can't tell which region has failed, so it doesn't fail over.
timeline:
  - {at: 0s, fault: api_unreachable, cluster: all}
  - {at: 1m, fault: region_dark, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: ObserverBlind, subject: arc-monitor, within: 35s}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["design: several faults at once"]
