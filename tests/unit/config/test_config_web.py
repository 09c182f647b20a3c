"""Where the pages are served, to whom, and with what certificate."""

import pytest
from support.config.samples import MINIMAL, SOURCE

from monitor.config import parse, show
from monitor.config.checks import advise
from monitor.model.errors import ConfigError
from monitor.model.settings import Address, WebSettings

WHOLE = """
web:
  listen: '0.0.0.0:9630'
  metrics_listen: '[::1]:9632'
  token_file: token
  open_paths: [/metrics]
  tls: {cert_file: tls/tls.crt, key_file: tls/tls.key}
  max_connections: 50
  request_timeout: 5s
  answer_timeout: 1m
  open_to: local
  actions: true
"""


def test_every_web_key_is_parsed_and_shown() -> None:
    settings = parse(MINIMAL + WHOLE, SOURCE)
    assert settings.web == WebSettings(
        "0.0.0.0",  # noqa: S104 - only a name here
        9630,
        Address("::1", 9632),
        "/etc/arc/token",
        ("/metrics",),
        "/etc/arc/tls/tls.crt",
        "/etc/arc/tls/tls.key",
        50,
        5.0,
        60.0,
        local_only=True,
        actions=True,
    )
    assert parse(show(settings), SOURCE) == settings


WRONG = {
    "{tls: {cert_file: a}}": r"web.tls.key_file: ",
    "{tls: {key_file: a}}": r"web.tls.cert_file: ",
    "{metrics_listen: '127.0.0.1:9630'}": r"web.metrics_listen: same address as web.listen; use a different address",
    "{open_paths: [/]}": r"web.open_paths\[0\]: ",
    "{actions: true}": r"web.actions: requires web.token_file",
    "{max_connections: 1}": r"web.max_connections: ",
    "{request_timeout: 0}": r"web.request_timeout: expected a duration greater than zero",
}


@pytest.mark.parametrize(("web", "expected"), WRONG.items())
def test_invalid_web_settings_are_rejected(web: str, expected: str) -> None:
    with pytest.raises(ConfigError, match=expected):
        parse(f"{MINIMAL}web: {web}\n", SOURCE)


def test_webhooks_cannot_share_the_metrics_address() -> None:
    text = f"{MINIMAL}web: {{metrics_listen: '127.0.0.1:9700'}}\nwebhook: {{secret_file: a, listen: '127.0.0.1:9700'}}"
    with pytest.raises(ConfigError, match=r"webhook.listen: address already used in the 'web' section"):
        parse(text, SOURCE)


ADVISED = {
    "{}": "",
    "{listen: '[::1]:1', metrics_listen: 'localhost:2'}": "",
    "{listen: '0.0.0.0:1'}": "web: token_file is not set",
    "{metrics_listen: '0.0.0.0:1'}": "web: token_file is not set",
    "{listen: '0.0.0.0:1', open_to: local}": "",
    "{listen: '0.0.0.0:1', open_to: local, token_file: a}": "web.token_file: web.tls is not set, so tokens are sent",
    "{listen: '0.0.0.0:1', token_file: a}": "web.token_file: web.tls is not set, so tokens are sent",
    "{listen: '0.0.0.0:1', token_file: a, tls: {cert_file: a, key_file: b}}": "",
}


@pytest.mark.parametrize(("web", "expected"), ADVISED.items())
def test_exposed_page_gets_advice(web: str, expected: str) -> None:
    found = [line for line in advise(parse(f"{MINIMAL}web: {web}\n", SOURCE)) if line.startswith("web")]
    assert len(found) == bool(expected)
    assert all(line.startswith(expected) for line in found)
