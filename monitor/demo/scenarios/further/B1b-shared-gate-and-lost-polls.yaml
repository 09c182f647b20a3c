id: B1b
title: One of two pools in a runner group loses its listener, and some API requests fail
why: The other pool is healthy, so the standby opens but moving both pools needs approval. A few missed polls don't prove that the region is down.
catalogue: [B1]
fleet:
  pools: [linux, gpu]
  jobs_every: 6m
settle: 8m
timeline:
  - {at: 0s, fault: listener_evicted, cluster: eu-west, scale_set: linux}
  - {at: 15m2s, fault: api_slow, cluster: eu-west, seconds: 30}
  - {at: 15m17s, clear: api_slow}
  - {at: 17m2s, fault: api_slow, cluster: eu-west, seconds: 30}
  - {at: 17m17s, clear: api_slow}
  - {at: 19m2s, fault: api_slow, cluster: eu-west, seconds: 30}
  - {at: 19m17s, clear: api_slow}
lasts: 22m
expect:
  found:
    - {code: ListenerPodMissing, subject: linux@eu-west, within: 3m30s}
  decided:
    - {pool: linux, kind: propose, code: ListenerPodMissing, blocks: [shared-gate]}
  open: [eu-west, us-east]
never:
  closed: [eu-west]
  switch: true
  codes: [RegionDark]
sources: [ARC#4331]
