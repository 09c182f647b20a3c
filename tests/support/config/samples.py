"""Small configurations for tests, and a helper that returns the problems of a configuration."""

import pytest

from monitor.config import parse
from monitor.model.errors import ConfigError

MINIMAL = """\
github:
  acme: {url: https://github.com/acme, token_file: token}
clusters:
  eu: {context: eu}
  us: {context: us}
pools:
  linux:
    members:
      - {cluster: eu, runner_group: arc-eu}
      - {cluster: us, runner_group: arc-us}
"""
SOURCE = "/etc/arc/config.yaml"


def problems(text: str) -> list[str]:
    """The problems of ``text`` as printed, without the file's name; the test fails when there are none."""
    with pytest.raises(ConfigError) as caught:
        parse(text, SOURCE)
    return [str(problem).removeprefix(f"{SOURCE}:") for problem in caught.value.problems]


def changed(old: str, new: str, text: str = MINIMAL) -> str:
    """``text`` with one place changed; the test fails when that place is not there exactly once."""
    assert text.count(old) == 1, old
    return text.replace(old, new)


FULL = """\
github:
  acme:
    url: https://github.com/acme
    app: {id: Iv23liX, installation: 77, private_key_file: keys/app.pem}
    sentinel_repositories: [web, Acme/api]
  ghes:
    url: https://ghes.example:8443/tools
    token_env: GHES_TOKEN
    ca_file: ~/ca.pem
clusters:
  eu-west:
    region: eu
    kubeconfig: ~/.kube/config
    context: eu-west
    controller_namespace: arc-systems
    runner_namespaces: [arc-runners, more]
  us-east: {region: us, in_cluster: yes}
pools:
  linux:
    github: acme
    mode: auto
    serve: all
    cooldown: 30m
    canary_repositories: [runner-canary, acme/other]
    members:
      - {cluster: us-east, runner_group: Arc US, scale_set: linux-x64, namespace: arc, eligible: false}
      - {cluster: eu-west, runner_group: arc-eu}
  mac:
    github: ghes
    members: [{cluster: eu-west, runner_group: macs}]
defaults: {mode: propose, order: fence-first, cooldown: 2h, confirm_readings: 7}
thresholds: {queue_age: 10m, churn_restarts: 5}
status_page: {url: https://eu.githubstatus.com/, components: [Actions], poll: 30}
alertmanager:
  urls: [http://am-0:9093, https://am-1.example/prefix/]
  token_file: am-token
  labels: {team: ci, severity_hint: "1"}
  page_url: https://arc.example
  grafana_url: https://grafana.example/team/
notify:
  slack: {url_file: slack-url}
  pagerduty: {key_file: pd-key, url: https://events.eu.pagerduty.com, severity: ticket}
  webhook: {url: https://hooks.example/in, token_file: hook-token}
web: {listen: "[::1]:0"}
store: {sqlite: state/state.db}
log: {level: debug, format: json}
"""
