id: P02
title: The GitHub incident ends, and the region is still down
why: After GitHub has been healthy for two minutes, the blocked failover starts automatically.
timeline:
  - {at: 0s, fault: status_incident}
  - {at: 30s, fault: region_dark, cluster: eu-west}
  - {at: 8m, clear: status_incident}
lasts: 20m
expect:
  found:
    - {code: GitHubUnwell, subject: acme, within: 35s}
    - {code: RegionDark, subject: eu-west, within: 4m}
  decided:
    - {pool: linux, kind: hold, blocks: [github-unwell]}
  switches:
    - {kind: failover, source: [eu-west], target: [us-east], outcome: done, within: 11m30s}
  open: [us-east]
never: {}
sources: ["design: several faults at once"]
