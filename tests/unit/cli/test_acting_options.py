"""Every command that changes gates or ends runs has a dry run, asks for confirmation, and has JSON output."""

import pytest
import typer.main

from monitor.cli import submit
from monitor.cli.main import app
from monitor.cli.options import UsageError
from monitor.model.request import Verb

SENDS_NOTHING = {Verb.PAUSE, Verb.UNPAUSE, Verb.DENY}
"""These verbs only change the daemon's desired state."""

AS_AN_OPTION = dict.fromkeys((Verb.FAILBACK, Verb.OVERFLOW, Verb.OVERFLOW_END), "switchover")
ACTING = sorted({AS_AN_OPTION.get(verb, str(verb)) for verb in Verb if verb not in {*SENDS_NOTHING, Verb.UNKNOWN}})


def options(command: str) -> set[str]:
    root = typer.main.get_command(app)
    found = root.commands[command]  # type: ignore[attr-defined]
    return {option for parameter in found.params for option in parameter.opts}


@pytest.mark.parametrize("command", ACTING)
def test_command_supports_dry_run_confirmation_and_json(command: str) -> None:
    assert {"--dry-run", "--yes", "--output", "--config"} <= options(command)


@pytest.mark.parametrize("command", sorted(map(str, SENDS_NOTHING)))
def test_command_without_github_writes_supports_json(command: str) -> None:
    assert {"--output", "--config"} <= options(command)


def test_a_reason_longer_than_a_store_can_keep_is_refused() -> None:
    with pytest.raises(UsageError, match="reason: expected at most 2,000 characters, found 2,001"):
        submit._request(Verb.DRAIN, "us", {"reason": "x" * 2001}, "ann", dry_run=True)


def test_a_credential_in_the_reason_or_the_name_is_not_stored() -> None:
    token = "ghp_" + "a1" * 18
    request = submit._request(Verb.DRAIN, "us", {"reason": f"see {token}, then"}, f"ann {token}", dry_run=True)
    assert (request.arguments["reason"], request.by) == ("see [redacted], then", "ann [redacted]")
