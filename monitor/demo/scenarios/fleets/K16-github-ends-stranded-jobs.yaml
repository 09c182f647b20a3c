id: K16
title: GitHub cancels the stranded jobs after a failover, clearing the failed region's Pending pods
why: A cluster that hasn't run a job since its outage is reported as untested, not healthy.
timeline:
  - {at: 0s, fault: stranded_jobs_ended}
  - {at: 0s, fault: runners_pending, cluster: eu-west}
lasts: 30m
expect:
  open: [us-east]
never:
  codes: [ReturnedMember]
  closed: [us-east]
allow: {switches: true}
sources: ["a5c-ai/hub: The job was not acquired by Runner of type scale-set"]
