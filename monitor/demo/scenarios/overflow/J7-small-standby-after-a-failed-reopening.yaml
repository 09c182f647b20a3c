id: J7
title: The standby is too small, and the first region recovers just after its reopening has failed
why: The pool can't do without the region, so it is tried again after two minutes instead of ten.
fleet:
  jobs_every: 15s
  jobs_last: 150s
  limits: {us-east: 6}
  policy: {overflow: on-load, rescue: auto}
  config: {github: {acme: {sentinel_repositories: [web, api, worker]}}}
timeline:
  - {at: 0s, fault: runners_pending, cluster: eu-west}
  - {at: 7m, clear: runners_pending}
lasts: 15m
expect:
  wait: {at_most: 2m, since: 11m}
never: {fenced: [us-east]}
allow: {switches: true}
sources: ["design: guards compare with doing nothing"]
