id: K25a
title: Half of the jobs exceed their memory limit, in workflows whose lost jobs are re-run
why: These jobs would run out of memory again, so they are reported and not re-run.
fleet:
  regions: {eu: [eu-west]}
  policy: {mode: propose}
  max_runners: 60
  config: {automation: {rescue_lost_jobs: ["acme/*/*"]}}
timeline:
  - {at: 0s, fault: runners_out_of_memory, cluster: eu-west, share: 0.5}
lasts: 14m
expect:
  found:
    - {code: RunnersLost, subject: linux@eu-west, within: 3m}
never: {switch: true, write: true}
sources: [ARC#4618]
