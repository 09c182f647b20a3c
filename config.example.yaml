# arc-monitor's configuration: what to watch, and which changes are allowed.
#
# The file contains every key. A line such as '#poll: 15s' is an optional key with its default, or
# with an example if it has none. Remove the # to set it.
# Durations: 250ms, 15s, 2m, 1h, 1h30m, or a number of seconds. Relative paths are relative to this
# file; ~ is your home directory.
#
# 'arc-monitor config validate' lists the errors in this file with their lines;
# 'arc-monitor run' starts the daemon, and 'arc-monitor explain arc-monitor' shows what it can't read.
# 'arc-monitor config schema' prints a JSON schema for editors.

# The organisations on GitHub where the scale sets are registered, each with a name of your choice.
github:
  acme:
    # The organisation: https://github.com/acme, https://acme.ghe.com/acme, or
    # https://ghes.example/acme; or an enterprise, https://github.com/enterprises/acme, or a
    # repository, https://github.com/acme/web.
    url: https://github.com/acme
    # Credentials: exactly one of token_file, token_env and app. A file with a token, read again
    # after a change.
    token_file: /etc/arc-monitor/token
    # Environment variable that holds a token.
    #token_env: GITHUB_TOKEN
    # A GitHub App: id (its client id or app id), installation (its id in the organisation) and
    # private_key_file (PEM). further_key_files are tried if GitHub refuses that one, during a key
    # rotation.
    #app: {id: Iv23liExample, installation: 12345678, private_key_file: /etc/arc-monitor/app.pem, further_key_files: [/etc/arc-monitor/next.pem]}
    # Repositories whose queued jobs are watched. They show the jobs that never reach a cluster, and
    # confirm that an unreachable one is down.
    sentinel_repositories: [web, api]
    # PEM bundle for a GitHub Enterprise Server with its own authority. Default: the system's.
    #ca_file: /etc/arc-monitor/ghes-ca.pem
    # Read scale sets from the Actions service too: whether each still exists, its group, and how
    # many jobs wait for it. Off by default, as it needs write permission for self-hosted runners.
    #actions_service: false

# The Kubernetes clusters with ARC, each with a name of your choice. They are never written to.
clusters:
  eu-west:
    # Clusters of a region fail together, and can be switched or drained together. Default: the
    # cluster's name.
    region: eu
    # Default: the file that KUBECONFIG names, or ~/.kube/config.
    kubeconfig: ~/.kube/config
    # Context of the kubeconfig. Default: its current one.
    context: eu-west
    # Use the pod's own service account instead of a kubeconfig: for the cluster that arc-monitor
    # runs in.
    #in_cluster: false
    # Namespace of the ARC controller and its listeners. Default: all namespaces.
    controller_namespace: arc-systems
    # Namespaces of the AutoscalingRunnerSets. Default: all namespaces.
    runner_namespaces: [arc-runners]
    # Read the listeners' metrics on assigned and running jobs through the API server. Needs
    # permission to get pods/proxy, and metrics.listenerAddr in the values of ARC's controller
    # chart.
    #listener_metrics: false

  us-east:
    region: us
    kubeconfig: ~/.kube/config
    context: us-east

# What workflows use in runs-on, and the scale sets that serve it. Any key of 'defaults' may be set
# here too, for this pool only.
pools:
  linux:
    mode: observe
    # Name of the connection above; optional if there is only one.
    #github: acme
    # The control at GitHub that opens and shuts members. runner-group-access: the access list of a
    # member's runner group. scale-set-group: the scale set moves between its runner group and a
    # parking group (needs actions_service). runs-on-variable: an Actions variable that workflows
    # use in runs-on.
    #gate: runner-group-access
    # For scale-set-group: a runner group that serves only canaries, for shut scale sets. Scale sets
    # with the same name need different ones.
    #parking_group: arc-parked
    # For runs-on-variable: the variable whose value is the open member's scale set.
    #variable: LINUX_RUNNER
    # For runs-on-variable: label of GitHub-hosted runners that get the pool's jobs while none of
    # its members can run them. They can't reach private networks, and GitHub bills them. Default:
    # none.
    #last_resort: ubuntu-latest
    # What they cost you, as text that is shown wherever they are proposed or used.
    #last_resort_cost: '$0.006 a minute'
    # Members that serve the pool, in order of preference. The keys of a member:
    #   cluster        one of the clusters above
    #   runner_group   the runner group of its scale set: one for each cluster; optional only with runs-on-variable
    #   scale_set      name of the scale set (runnerScaleSetName); default: the pool's name
    #   namespace      namespace of its AutoscalingRunnerSet; default: any namespace
    #   eligible       false for a member that must never be the target of a switch
    #   parking_group  its own parking group; default: the pool's (scale-set-group)
    members:
      - {cluster: eu-west, runner_group: arc-eu}
      - {cluster: us-east, runner_group: arc-us, namespace: arc-runners}
    # Repositories that may use a member even while it is shut, so that a parked member can be
    # tested.
    canary_repositories: [runner-canary]
    # A workflow of one of the canary repositories, as REPOSITORY/FILE@REF. It is dispatched in a
    # drill, and if no job start was seen for 30 s after a switch has opened a member, with the
    # inputs 'runner_group' and 'runs_on'; needs the permission 'Actions: write'.
    #canary_workflow: runner-canary/try-runner.yaml@main
    # The same for an enterprise's runner groups, which serve organisations.
    #canary_organizations: [acme-canary]

# The default policy of all pools.
defaults:
  # observe: changes nothing. propose: a switch waits for 'arc-monitor approve'. auto: switches
  # automatically.
  #mode: observe
  # one: one member is open, the others are standbys. all: every member is open, a failed one is
  # shut.
  #serve: one
  # make-before-break opens the target first, so that jobs can always run. fence-first shuts the
  # source first, for jobs that must never run in two clusters.
  #order: make-before-break
  # When mode auto opens a ready standby next to the active member. on-failure: when the active
  # member looks stalled or down. on-load: also when it is full or slow. never: only a failover
  # opens it.
  #overflow: on-failure
  # Who re-runs jobs that are stranded on a closed member. manual: an operator, with 'arc-monitor
  # stranded --rescue'. auto: the daemon, except in mode observe; needs the permission 'Actions:
  # write'.
  #rescue: manual
  # A fault must last this long ...
  #confirm_after: 2m
  # ... and be seen in so many readings before it counts.
  #confirm_readings: 4
  # A recovery must last this long ...
  #clear_after: 5m
  # ... and be seen in so many readings before it counts.
  #clear_readings: 10
  # Minimum time between two automatic switches of the pool.
  #cooldown: 1h
  # Most automatic switches of the pool in 24 hours.
  #max_switches_per_day: 2
  # A proposal without an answer expires after this time.
  #proposal_expires: 30m
  # A job must start at the target within this time, or the switch ends as incomplete.
  #verify_within: 15m
  # manual: a pool returns only by 'arc-monitor switchover --back'. auto: in mode auto a pool
  # returns automatically to the member that a failover left ...
  #failback: manual
  # ... once that member has been healthy for this long ...
  #failback_after: 24h
  # ... within these hours, in UTC. Empty: at any time.
  #failback_window: ''
  # In mode auto and if everything is healthy, open the standby in addition to the active member
  # this often, wait for a job to start there, and shut it again. 0: no scheduled drills ...
  #drill_every: 0s
  # ... within these hours, in UTC. Empty: at any time.
  #drill_window: ''
  # The pool's objective: jobs start within this time, rounded down to 10s, 20s, 30s, 40s, 1m, 90s,
  # 2m, 3m, 5m, 10m, 20m or 1h. 0: thresholds.queue_age ...
  #objective_within: 0s
  # ... for this percentage of the jobs.
  #objective_percent: 95
  # Cost of one runner per hour, in your currency, for 'arc-monitor report --since'. 0: none.
  #runner_hour_price: 0

# Intervals, timeouts, and the allowed age of observations.
timing:
  # Interval between two polls of one cluster or GitHub connection.
  #poll: 15s
  # Interval between two assessments of the observations. Default: poll / 3.
  #cycle: 5s
  # Timeout of a single request to GitHub or a cluster. Default: 10s, or two thirds of poll if that
  # is less.
  #request_timeout: 10s
  # Duration of leadership without renewal. At least poll + 2 x request_timeout, so that slow
  # responses do not cost it.
  #lease: 1m
  # No switch starts this soon after a start or a change of leader. Default: the longer of 3 x poll
  # and lease + request_timeout.
  #quiet_start: 70s
  # Older observations count as unknown. Default: 3 x poll.
  #freshness: 45s
  # After a cycle this late, or a clock jump of this size, observations count as unreliable for
  # blind_hold. Default: the longer of 2s and poll / 2.
  #late: 7500ms
  # Time without switches after unreliable observations. Default: the longer of 30s and 2 x poll.
  #blind_hold: 30s

# Limits from which a reading is a symptom; docs/detection.md has the evidence for each value.
thresholds:
  # So many starts of a listener ...
  #churn_restarts: 3
  # ... within this time are a crash loop.
  #churn_window: 5m
  # A listener without a pod for this long is missing.
  #listener_absent: 2m
  # A running listener without log lines for this long hangs; it polls GitHub every 50 s.
  #listener_silent: 2m30s
  # Time for a session to expire after its listener was killed.
  #session_grace: 5m
  # Runners that are pending for this long while jobs wait for them will not start.
  #pending_after: 2m
  # A job that waits longer than this for a runner is user impact.
  #queue_age: 5m
  # A job that started within this time proves that a member serves.
  #serving_window: 2m
  # Faults in several members that begin within this time are one fault, which no switch can fix.
  #correlation_window: 4m
  # Fit pending_after to how long the runners of each scale set usually take to start. Default:
  # unless pending_after, queue_age or serving_window is set.
  #learn_starts: true

# Limits of automation across all pools, and permissions for stranded jobs.
automation:
  # While this file exists, arc-monitor writes nothing to GitHub, not even for an operator; its
  # first line is shown as the reason.
  #kill_switch_file: /etc/arc-monitor/STOP
  # Most automatic switches that change gates at the same time.
  #max_at_once: 10
  # For this long after an automatic switch left a region, a switch out of another region is only
  # proposed.
  #region_gap: 10m
  # Repositories whose runs may be cancelled and re-run if a job is stranded; * matches any text.
  # Needs the permission 'Actions: write'. Default: all for pools with 'rescue: auto', none for the
  # others.
  #rescue_repositories: [acme/web, 'acme/service-*']
  # Older runs are not re-run.
  #rescue_max_age: 6h
  # Most runs to re-run. Default: 20 per 'arc-monitor stranded --rescue', and 150 per switch with
  # 'rescue: auto'.
  #rescue_max_runs: 50

# GitHub's status page, or 'off' (a GitHub Enterprise Server has none).
status_page:
  # A Statuspage; ghe.com tenants have their own.
  #url: https://www.githubstatus.com
  # The relevant components, by id or name: Actions and API Requests.
  #components: [br0l2tvcx85d, brv1bkgrwx7q]
  # Interval between two polls of the page.
  #poll: 1m

# Alertmanagers that get alerts directly, without waiting for a scrape.
alertmanager:
  # All peers of the cluster, not a load balancer. Empty: alerts are not pushed.
  #urls: [http://alertmanager-0.monitoring:9093]
  # File with a bearer token, for a proxy in front of them.
  #token_file: /etc/arc-monitor/alertmanager-token
  # Alertmanager's basic authentication: username and password_file.
  #basic_auth: {username: arc-monitor, password_file: /etc/arc-monitor/alertmanager-password}
  # PEM bundle. Default: the system's.
  #ca_file: /etc/arc-monitor/alertmanager-ca.pem
  # Client certificate, for an Alertmanager that requires one.
  #tls: {cert_file: /etc/arc-monitor/client.crt, key_file: /etc/arc-monitor/client.key}
  # Labels for every alert. Repeat Prometheus' external_labels here, so that a pushed alert and the
  # same one from a rule are deduplicated.
  #labels: {team: ci}
  # Public address of the status page, for links in alerts.
  #page_url: https://arc-monitor.example
  # Public address of the Grafana with arc-monitor's dashboards, for links in alerts and in the
  # chart's rules.
  #grafana_url: https://grafana.example
  # Push one alert for each incident, ArcMonitorIncident, instead of one for each fault.
  #incidents: false

# Further receivers, for installations without Alertmanager; labels and links are as above.
notify:
  # Slack: url_file (a file with the incoming webhook's URL), severity (info, ticket or page: lower
  # alerts are not sent). To update one message for each incident, add a bot: {token_file:
  # /etc/arc-monitor/slack-bot, channel: C0123456789}.
  #slack: {url_file: /etc/arc-monitor/slack-url, severity: ticket}
  # PagerDuty Events v2: key_file (a file with the integration key), url, severity.
  #pagerduty: {key_file: /etc/arc-monitor/pagerduty-key, severity: page}
  # JSON in the format of Alertmanager's webhook: url, token_file, ca_file, severity.
  #webhook: {url: https://hooks.example/arc-monitor, severity: info}

# Metrics, API and status page; see docs/operations.md.
web:
  # host:port. The pages show names of clusters and repositories, so restrict access accordingly.
  #listen: '127.0.0.1:9630'
  # Separate address for /metrics, /healthz and /readyz; /metrics is then served only there. Token
  # and certificate apply there too.
  #metrics_listen: '0.0.0.0:9632'
  # File with the tokens that readers must send, one per line, read again after a change. Use two
  # lines during a rotation. Default: anyone who can reach the address may read.
  #token_file: /etc/arc-monitor/web-token
  # Paths that need no token: any of /metrics, /healthz, /readyz and /api/v1/explain. The last one
  # explains jobs to developers; without a token_file it is off unless it is listed here.
  #open_paths: [/healthz, /readyz]
  # Who may read the page and the API while there is no token_file: all clients that reach the
  # address, or local ones, on the same machine or through kubectl port-forward. /metrics, /healthz
  # and /readyz are open to all.
  #open_to: all
  # Let operators approve proposals and start the switch that ends an outage from the page, and from
  # links in notifications, which are valid once and for 15 minutes. Needs token_file; everyone with
  # a token can act.
  #actions: false
  # PEM files with the certificate (followed by those of its authorities) and its key; read again
  # after a renewal. Default: plain HTTP.
  #tls: {cert_file: /etc/arc-monitor/tls/tls.crt, key_file: /etc/arc-monitor/tls/tls.key}
  # Most concurrent connections per address. Each further one replaces an older one, idle ones
  # first.
  #max_connections: 256
  # Time to receive a complete request before the connection is closed.
  #request_timeout: 10s
  # Time for the client to read a response before the connection is closed.
  #answer_timeout: 30s

# GitHub's workflow_job webhooks, which show for the whole organisation how long jobs wait and where
# they start; docs/github.md has the setup at GitHub.
webhook:
  # File with the webhook's secret, one per line, read again after a change. Use two lines during a
  # rotation. Default: webhooks are off.
  #secret_file: /etc/arc-monitor/webhook-secret
  # host:port that serves POST /webhooks/CONNECTION over plain HTTP; use a proxy for TLS.
  #listen: '127.0.0.1:9631'

# Storage of state that survives a restart.
store:
  # A file on a local disk, for one daemon on one machine. Commands that act need it too, so they
  # must run on that machine. Default, unless kubernetes is set: /var/lib/arc-monitor/state.db.
  #sqlite: /var/lib/arc-monitor/state.db
  # Instead of a file, for several replicas and for commands from anywhere: a Lease and ConfigMaps
  # in one namespace of the management cluster. Keys: namespace, name (of the Lease; arc-monitor),
  # and in_cluster, or kubeconfig and context. See docs/replicas.md.
  #kubernetes: {namespace: arc-monitor, in_cluster: true}

# Observations and decisions for 'arc-monitor replay' and reports; 'off' turns it off.
recording:
  # A file on a local disk. Default: recording.db beside the store's SQLite file; none with a store
  # in Kubernetes.
  #path: /var/lib/arc-monitor/recording.db
  # Older data are deleted.
  #max_age: 168h
  # If the file is larger, the oldest data are deleted in parts of ten minutes.
  #max_size: 1GiB

# OpenTelemetry traces; needs 'pip install .[otel]' in a checkout.
tracing:
  # An OTLP collector over HTTP, without /v1/traces. Default: no traces. Headers, certificates and
  # sampling are set by OpenTelemetry's own environment variables.
  #endpoint: http://otel-collector.monitoring:4318

# The log goes to standard error.
log:
  # debug, info, warning or error.
  #level: info
  # console or json.
  #format: console
