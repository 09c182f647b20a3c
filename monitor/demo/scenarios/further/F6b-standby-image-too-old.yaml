id: F6b
title: The standby's runner image is too old for GitHub
why: An idle standby shows no errors, so its image version is checked in advance. No pool fails over to it.
catalogue: [F6, D6]
timeline:
  - {at: 0s, fault: runner_image, cluster: us-east, scale_set: linux, image: "registry.example/ci/github-runner:2.321.0-ubuntu"}
  - {at: 5m, fault: region_dark, cluster: eu-west}
expect:
  found:
    - {code: RunnerVersionEnding, subject: linux@us-east, within: 1m}
    - {code: StandbyNotReady, subject: linux@us-east, within: 1m}
  decided:
    - {pool: linux, blocks: [no-ready-target]}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["actions/runner#3768", "KBVE/kbve#12304"]
