id: F2c
title: A cluster's API is silent while a job waits for an approval
why: Only the way to the API is cut, and a job that waits for an approval is no sign that a cluster is down.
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
