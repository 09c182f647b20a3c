id: D3e
title: Every runner is evicted mid-job
why: The cluster replaces each runner immediately and GitHub takes ten minutes to fail the job, so the problem is easy to miss.
catalogue: [D3]
timeline:
  - {at: 0s, fault: runners_evicted, cluster: eu-west, silent: true}
lasts: 15m
expect:
  found:
    - {code: JobsFail, subject: linux@eu-west, reaction: alert, within: 8m}
never:
  switch: true
  codes: [GitHubUnwell]
sources: [ARC#2695]
