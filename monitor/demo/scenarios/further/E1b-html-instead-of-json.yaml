id: E1b
title: GitHub returns a 502 with an HTML page
why: A 502 is a GitHub error, regardless of the response body.
catalogue: [E1]
timeline:
  - {at: 0s, fault: github_errors, status: 502, html: true}
lasts: 8m
expect:
  found:
    - {code: GitHubUnwell, subject: acme, within: 35s}
  open: [eu-west]
never:
  write: true
  switch: true
sources: ["[I]"]
