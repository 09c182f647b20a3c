id: K26
title: A pool with five jobs an hour loses the runner of every job
why: The share of lost jobs shows the problem at any traffic.
fleet:
  regions: {eu: [eu-west]}
  policy: {mode: propose}
  jobs_every: 12m
  jobs_last: 5m
timeline:
  - {at: 0s, fault: runners_evicted, cluster: eu-west, after: 60}
lasts: 40m
expect:
  found:
    - {code: JobsFail, subject: linux@eu-west, within: 37m}
never: {switch: true, write: true}
sources: [ARC#2695]
