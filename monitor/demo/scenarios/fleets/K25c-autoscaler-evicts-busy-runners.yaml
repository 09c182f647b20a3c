id: K25c
title: An autoscaler evicts the runner of one job in six
why: The cause is certain, so it is reported at once. Most jobs succeed, so it is a ticket and not a page.
fleet:
  regions: {eu: [eu-west]}
  policy: {mode: observe}
  jobs_last: 3m
timeline:
  - {at: 0s, fault: nodes_consolidated, cluster: eu-west, share: 0.17}
lasts: 16m
expect:
  found:
    - {code: RunnersLost, subject: linux@eu-west, reaction: alert, within: 12m}
never: {switch: true, write: true, paged: true, codes: [JobsFail]}
sources: [ARC#4197]
