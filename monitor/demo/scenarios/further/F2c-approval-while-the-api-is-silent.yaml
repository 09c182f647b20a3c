id: F2c
title: A cluster's API is unreachable while a job is waiting for approval
why: Only the connection to the API is down. A job that is waiting for approval doesn't indicate an outage.
catalogue: [F2]
fleet:
  jobs_every: 0s
timeline:
  - {at: 0s, fault: job_held, label: linux}
  - {at: 1m, fault: api_unreachable, cluster: eu-west}
  - {at: 9m, clear: job_held, label: linux}
lasts: 12m
expect:
  found:
    - {code: ClusterUnreachable, subject: eu-west, within: 2m}
never:
  closed: [eu-west]
  switch: true
  codes: [RegionDark]
sources: [CloudSnorkel/cdk-github-runners#382]
