id: J1a
title: Only linux runners can't start in one of two open regions, and the busy gpu pool shares its runner group
why: The group stays open or reopens while gpu jobs need both regions, as it would be without the daemon.
fleet:
  layout: active-active
  pools: [linux, gpu]
  jobs_every: 30s
  traffic: {gpu: {runs_per_hour: 22, jobs: 1, lasts: 480, spread: 0.2, cancelled: 0, failing: 0}}
  limits: {gpu: 2}
  policy: {serve: all, rescue: auto}
  config: {github: {acme: {sentinel_repositories: [web, api, worker]}}}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west, scale_set: linux}
lasts: 15m
expect: {}
never: {fenced: [us-east]}
allow: {switches: true}
sources: ["design: guards compare with doing nothing"]
