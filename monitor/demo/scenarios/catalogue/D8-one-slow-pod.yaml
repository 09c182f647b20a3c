id: D8
title: One runner pod takes nine minutes to start
why: One job is delayed while the others run. An occasional slow pod is normal with autoscaling, so nothing is reported.
catalogue: [D8]
timeline:
  - {at: 0s, fault: runners_slow, cluster: eu-west, seconds: 540, count: 1}
expect:
  open: [eu-west]
never:
  write: true
  switch: true
  codes: [RunnersPending, Unexplained]
  pages: true
sources: [ARC#4602]
