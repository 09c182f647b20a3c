id: K23a
title: The volume of the job pods can't be mounted in the only cluster, for six minutes
why: Without a standby the daemon can only page with the cause, and it must resolve once the pods start.
fleet:
  regions: {eu: [eu-west]}
  policy: {mode: propose}
  max_runners: 60
timeline:
  - {at: 0s, fault: job_pods_pending, cluster: eu-west, reason: ContainerCreating}
  - {at: 6m, clear: job_pods_pending}
lasts: 20m
expect:
  found:
    - {code: RunnersPending, subject: linux@eu-west, within: 5m}
  helped_within: 6m
  healthy: true
never: {switch: true, write: true}
sources: [ARC#3232]
