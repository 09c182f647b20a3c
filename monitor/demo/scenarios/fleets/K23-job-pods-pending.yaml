id: K23
title: In kubernetes container mode, runners take jobs whose pods find no node
why: GitHub and ARC call these jobs running, but they wait and then fail, so new jobs must go to the standby.
fleet:
  max_runners: 60
timeline:
  - {at: 0s, fault: job_pods_pending, cluster: eu-west}
lasts: 12m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 4m}
  opened: {us-east: 4m}
  open: [us-east]
never: {fenced: [us-east], cancel: true}
allow: {switches: true}
sources: [ARC#3232, ARC#3885]
