import asyncio
import os
import subprocess
import sys
from pathlib import Path

import pytest
import typer
from support.config.samples import MINIMAL

from monitor.cli.main import app
from monitor.cli.options import UsageError
from monitor.cli.submit import operator
from monitor.store.sqlite import SqliteStore
from monitor.system.clock import SystemClock

NAMELESS = 65532
ACTING = {
    "switchover",
    "failover",
    "drain",
    "resume",
    "undo",
    "drill",
    "pause",
    "unpause",
    "approve",
    "deny",
    "stranded",
}


@pytest.mark.parametrize("error", [KeyError("getpwuid(): uid not found: 65532"), OSError("No username set")])
def test_nameless_user_is_identified_by_user_id(monkeypatch: pytest.MonkeyPatch, error: Exception) -> None:
    """A container's user id may be missing from its passwd file; Python before 3.13 raises KeyError, later OSError."""

    def no_name() -> str:
        raise error

    monkeypatch.delenv("SUDO_USER", raising=False)
    monkeypatch.setattr("getpass.getuser", no_name)
    monkeypatch.setattr("socket.gethostname", lambda: "arc-monitor-0")
    assert operator() == f"uid {os.getuid()} on arc-monitor-0"


def test_given_name_takes_precedence_over_sudo_user_and_login_name(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("SUDO_USER", raising=False)
    monkeypatch.setenv("LOGNAME", "arc-monitor")
    assert operator() == "arc-monitor"
    monkeypatch.setenv("SUDO_USER", "ada")
    assert operator() == "ada"
    assert operator(" Grace Hopper ") == "Grace Hopper"


@pytest.mark.parametrize("given", [" ", "ada\nroot", "\x1b[2J"])
def test_invalid_name_is_rejected(given: str) -> None:
    with pytest.raises(UsageError, match="--as: expected a name"):
        operator(given)


def test_every_acting_command_takes_a_name() -> None:
    commands = typer.main.get_command(app).commands  # type: ignore[attr-defined]
    assert {name for name, one in commands.items() if any("--as" in option.opts for option in one.params)} == ACTING


def as_nameless(*arguments: str) -> subprocess.CompletedProcess[str]:
    """Run a command as a nameless user id that can only access the files of the user who runs the tests."""
    user = ("unshare", "--user", f"--map-user={NAMELESS}", f"--map-group={NAMELESS}")
    environ = {"PATH": os.environ["PATH"]}
    done = subprocess.run(
        [*user, sys.executable, "-m", "monitor", *arguments], capture_output=True, text=True, check=False, env=environ
    )
    if done.stderr.startswith("unshare:"):
        pytest.skip(f"no user namespaces here: {done.stderr.strip()}")
    return done


@pytest.mark.full
def test_a_command_of_a_nameless_user_reaches_the_store(tmp_path: Path) -> None:
    config, store = tmp_path / "config.yaml", tmp_path / "state.db"
    config.write_text(f"{MINIMAL}\nstore: {{sqlite: {store}}}\n", "utf-8")
    asyncio.run(SqliteStore.open(str(store), SystemClock()).close())

    done = as_nameless("pause", "linux", "--reason", "test", "--timeout", "0", "--config", str(config))

    assert "timed out waiting for the daemon" in done.stderr
    opened = SqliteStore.open(str(store), SystemClock())
    [request] = asyncio.run(opened.open_requests())
    asyncio.run(opened.close())
    assert request.by.startswith(f"uid {NAMELESS} on ")


@pytest.mark.full
@pytest.mark.skipif(os.getuid() != 0, reason="gives a folder to another user")
@pytest.mark.parametrize("closed", ["state", "config"])
def test_inaccessible_folder_is_reported_in_one_line(tmp_path: Path, closed: str) -> None:
    for folder in ("state", "config"):
        (tmp_path / folder).mkdir()
    config, store = tmp_path / "config" / "config.yaml", tmp_path / "state" / "state.db"
    config.write_text(f"{MINIMAL}\nstore: {{sqlite: {store}}}\n", "utf-8")
    store.touch()
    (tmp_path / closed).chmod(0o700)
    os.chown(tmp_path / closed, 1234, 1234)

    done = as_nameless("status", "--config", str(config))

    [line] = done.stderr.splitlines()
    assert done.returncode == 1
    assert f"{closed} is owned by user" in line
    assert "Run this command as a user with access" in line
