id: K9
title: GitHub keeps assigning jobs to a failed region for 90 seconds after it is closed
why: Those jobs are stranded in the old region. They don't count against the new one, which starts every job it gets.
fleet:
  jobs_every: 0s
timeline:
  - {at: 0s, fault: routing_lag, seconds: 90}
  - {at: 0s, fault: controller_down, cluster: eu-west}
  - {at: 10s, fault: burst, label: linux, jobs: 2}
  - {at: 3m, fault: burst, label: linux, jobs: 4}
  - {at: 5m, fault: burst, label: linux, jobs: 2}
lasts: 26m
expect:
  opened: {us-east: 6m}
  open: [us-east]
never:
  blamed: [us-east]
  closed: [us-east]
  codes: [NoHealthyMember]
allow: {switches: true}
sources: [actions/runner#2512, actions/runner#4429]
