id: J1
title: Only the linux listener fails in one of two open regions, and the busy gpu pool shares its runner group
why: Without the daemon linux jobs go to the other region, and gpu jobs keep both regions.
fleet:
  layout: active-active
  pools: [linux, gpu]
  jobs_every: 30s
  traffic: {gpu: {runs_per_hour: 22, jobs: 1, lasts: 480, spread: 0.2, cancelled: 0, failing: 0}}
  limits: {gpu: 2}
  policy: {serve: all, rescue: auto, failback: auto, failback_after: 3m, cooldown: 5m, max_switches_per_day: 48}
  config: {github: {acme: {sentinel_repositories: [web, api, worker]}}}
timeline:
  - {at: 0s, fault: listener_missing, cluster: eu-west, scale_set: linux}
lasts: 15m
expect:
  open: [eu-west, us-east]
never: {fenced: [eu-west, us-east]}
allow: {switches: true}
sources: ["design: guards compare with doing nothing"]
