id: C12
title: Runner groups are configured for a repository
why: Runner groups exist only in organizations and enterprises, so the configuration is rejected.
catalogue: [C12]
fleet:
  config: {github: {acme: {url: https://github.example/acme/web}}}
expect:
  refused: runner group
never:
  switch: true
sources: [pytorch/ci-infra#581]
