"""The webhook address, and the private keys of an App during rotation."""

import pytest
from support.config.samples import MINIMAL, SOURCE

from monitor.config import parse, show
from monitor.model.errors import ConfigError
from monitor.model.settings import AppKey, WebhookSettings

HOOK = "webhook: {secret_file: hook, listen: '127.0.0.1:9700'}\n"


def test_no_webhooks_are_received_unless_a_secret_is_named() -> None:
    settings = parse(MINIMAL, SOURCE)
    assert settings.webhook == WebhookSettings()
    assert not any(access.webhook for access in settings.connections.values())


def test_a_receiver_has_a_secret_and_an_address_and_is_for_every_connection() -> None:
    settings = parse(MINIMAL + HOOK, SOURCE)
    assert settings.webhook == WebhookSettings("127.0.0.1", 9700, "/etc/arc/hook")
    assert all(access.webhook for access in settings.connections.values())
    assert parse(show(settings), SOURCE) == settings


def test_webhooks_need_their_own_address() -> None:
    with pytest.raises(
        ConfigError, match=r"webhook.listen: address already used in the 'web' section; use a different one"
    ):
        parse(f"{MINIMAL}web: {{listen: '127.0.0.1:9700'}}\n{HOOK}", SOURCE)


def test_further_app_key_files_are_parsed_and_shown() -> None:
    app = "app: {id: Iv1, installation: 7, private_key_file: one.pem, further_key_files: [two.pem]}"
    settings = parse(MINIMAL.replace("token_file: token", app), SOURCE)
    (access,) = settings.connections.values()
    assert access.app == AppKey("Iv1", 7, "/etc/arc/one.pem", ("/etc/arc/two.pem",))
    assert parse(show(settings), SOURCE) == settings
