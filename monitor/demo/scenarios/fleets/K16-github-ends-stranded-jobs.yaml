id: K16
title: After a failover GitHub ends the stranded jobs, so the broken region has no pending pod any more
why: A member that has had no work since it failed is not tested, rather than healthy again.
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
