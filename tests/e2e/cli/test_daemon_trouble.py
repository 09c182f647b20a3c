"""A daemon process during GitHub errors, a full disk, and a signal in the middle of a switch."""

import json
import os
import re
import resource
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from pathlib import Path

import pytest
from support.cli.site import (
    AWAY,
    HOME,
    LONG_TIMEOUTS,
    TIMEOUT,
    CommandResult,
    ServedWorld,
    Site,
    codes,
    new_site,
    new_world,
    other,
    poll,
    pool,
)

from monitor.cli.options import Exit
from monitor.status.schema import StatusDocument

pytestmark = [pytest.mark.full, pytest.mark.xdist_group("daemon trouble")]

HTML = "<html><body><h1>Unicorn!</h1></body></html>"
WRITE = r"^PUT .*/actions/runner-groups/\d+"
SMALL = 60_000
"""File size limit in bytes that simulates a full disk: the log fits, but the status document doesn't."""


@pytest.fixture(scope="module")
def site(served: ServedWorld, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    """A daemon in mode auto that sees everything healthy; tests restore that state."""
    with new_site(tmp_path_factory.mktemp("site"), served) as one:
        daemon = one.start()
        one.ready()
        yield one
        assert one.stop() == 0
        assert "Traceback" not in daemon.output()
        assert served.world.github.token not in daemon.output()


@pytest.fixture
def ask(here: Callable[..., CommandResult], site: Site) -> Callable[..., CommandResult]:
    """Run a command with the daemon's configuration."""
    return lambda *arguments: here(*arguments, "--config", str(site.config))


def _github_errors(status: StatusDocument) -> str:
    """Return why the last poll of GitHub failed; empty if it succeeded."""
    return " ".join(
        one.detail for one in status.github[0].verdict.signals if one.path == "github" and one.answer != "ok"
    )


GITHUB: dict[str, tuple[Callable[[ServedWorld], AbstractContextManager[object]], str]] = {
    "401": (lambda served: served.rule("actions/", 401), "401"),
    "403": (lambda served: served.rule("actions/", 403), "403"),
    "404": (lambda served: served.rule("actions/", 404), "404"),
    "429": (lambda served: served.rule("actions/", 429, headers={"retry-after": "1"}), "rate limited by GitHub for"),
    "500": (lambda served: served.rule("actions/", 500), "500"),
    "a page of html": (lambda served: served.rule("actions/", 502, body=HTML, kind="text/html"), "502"),
    "html that says 200": (
        lambda served: served.rule("actions/", 200, body=HTML, kind="text/html"),
        "invalid response",
    ),
    "another shape": (lambda served: served.rule("actions/", 200, body="[1]"), "invalid response"),
    "cut in the middle": (
        lambda served: served.rule("actions/", 200, body='{"total_count": 3, "runner'),
        "invalid response",
    ),
    "slow": (lambda served: served.rule("actions/", delay=TIMEOUT), "no response within"),
    "nobody listens": (lambda served: served.fault("github_unreachable"), "refused"),
}


@pytest.mark.sweep
@pytest.mark.parametrize(("trouble", "expected"), GITHUB.values(), ids=list(GITHUB))
def test_github_error_is_reported_without_failover(
    site: Site, served: ServedWorld, trouble: Callable[[ServedWorld], AbstractContextManager[object]], expected: str
) -> None:
    before = list(served.proxy.writes)
    with trouble(served):
        status, text = site.until(
            lambda found: (found, _github_errors(found)) if expected in _github_errors(found) else None
        )
        assert "\n" not in text
        assert "Unicorn" not in text
        assert status.headline.title != "All healthy"
        decision = pool(status).decision
        assert decision is not None
        assert decision.kind in {"none", "alert", "hold"}
        assert not status.running
    site.until(lambda found: (not _github_errors(found) and not found.github[0].verdict.unknown) or None)
    assert served.proxy.writes == before


def test_a_token_that_is_replaced_is_read_again(site: Site, served: ServedWorld) -> None:
    good = site.files.token.read_text()
    site.files.token.write_text("ghp_expired0000000000000000000000000000\n")
    status = site.until(lambda found: found if "GitHubAccessDenied" in codes(found) else None)
    assert "ghp_expired" not in json.dumps([one.detail for one in status.github[0].verdict.signals])
    assert pool(status).decision is not None
    assert served.serving() == {HOME}
    site.files.token.write_text(good)
    site.until(lambda found: "GitHubAccessDenied" not in codes(found) or None)


@pytest.mark.parametrize("status", [403, 404, 422])
def test_rejected_write_is_rolled_back_and_reported(
    ask: Callable[..., CommandResult], served: ServedWorld, status: int
) -> None:
    with served.rule(WRITE, status, body='{"message": "Validation Failed"}') as rule:
        result = ask("switchover", "linux", "--to", AWAY, "--yes", "--force")
    assert rule.hits == 1
    assert result.code == Exit.INCOMPLETE
    assert re.fullmatch(r"(Started s-\S+\n)?", result.err)
    assert "rolled back" in result.out
    assert str(status) in result.out
    assert served.serving() == {HOME}


@pytest.mark.sweep
@pytest.mark.parametrize("status", [409, 500, 503])
def test_transient_write_error_is_retried_after_a_read(
    ask: Callable[..., CommandResult], served: ServedWorld, status: int
) -> None:
    there = other(served)
    with served.rule(WRITE, status, left=1) as rule:
        result = ask("switchover", "linux", "--to", there, "--yes", "--force")
    assert (rule.hits, result.code) == (1, 0)
    assert served.serving() == {there}


def test_full_disk_stops_switches_but_not_monitoring(
    ask: Callable[..., CommandResult], site: Site, served: ServedWorld
) -> None:
    assert site.daemon is not None
    target = other(served)
    history = ask("history", "-n", "1000", "-o", "json").out
    before = list(served.proxy.writes)
    _limit(site.daemon.pid, SMALL)
    try:
        status = site.until(lambda found: found if "StoreUnwritable" in codes(found) else None)
        assert site.store.stat().st_size
        (sentence,) = [one.sentence for one in status.observer.verdict.findings if one.code == "StoreUnwritable"]
        assert str(site.store) in sentence
        ready, metrics, alive = site.get("/readyz"), site.get("/metrics"), site.get("/healthz")
        assert ready is not None
        assert (ready.status_code, "the store is not writable" in ready.text) == (503, True)
        assert metrics is not None
        assert re.search(r"^arc_monitor_store_writable 0(\.0)?$", metrics.text, re.MULTILINE)
        assert alive is not None
        assert alive.status_code == 200
        asked = ask("switchover", "linux", "--to", target, "--yes", "--force", "--timeout", "1")
        assert asked.code in {Exit.NO_ANSWER, Exit.REFUSED, Exit.ERROR}
        later = site.later()
        assert not later.running
        assert later.github[0].verdict.seen == "healthy"
        assert served.proxy.writes == before
    finally:
        _limit(site.daemon.pid, resource.RLIM_INFINITY)
    site.until(lambda found: "StoreUnwritable" not in codes(found) or None)
    kept = json.loads(ask("history", "-n", "1000", "-o", "json").out)
    assert [one for one in json.loads(history) if one not in kept] == []
    site.until(lambda found: not found.running or None)


def _limit(pid: int, size: int) -> None:
    resource.prlimit(pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))


@pytest.fixture(scope="module")
def elsewhere() -> Iterator[ServedWorld]:
    """Serve a separate world, as two daemons on one world would revert each other's gates."""
    with new_world() as world:
        yield world


@pytest.mark.sweep
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL], ids=["TERM", "KILL"])
def test_a_switch_interrupted_by_sigterm_is_finished_after_the_next_start(
    elsewhere: ServedWorld, tmp_path: Path, number: signal.Signals
) -> None:
    with new_site(tmp_path, elsewhere, defaults={"mode": "observe"}, timing=LONG_TIMEOUTS) as site:
        first, before, target = site.start(), elsewhere.serving(), other(elsewhere)
        site.until(lambda status: (status.leader and pool(status).epoch is not None) or None)
        with elsewhere.rule(WRITE, delay=TIMEOUT) as slow:
            asked = site.run("switchover", "linux", "--to", target, "--yes", "--force", "--timeout", "0")
            assert asked.code == Exit.NO_ANSWER
            poll(lambda: slow.hits or None, site.diagnostics)
            first.send_signal(number)
            poll(lambda: first.ended or "stopping" in first.output(), first.output)
        assert first.wait() == (0 if number is not signal.SIGKILL else -signal.SIGKILL)
        assert slow.hits == 1, "no step was begun after the signal"
        assert elsewhere.serving() >= before, "what was open stays open until the target is"
        assert "Traceback" not in first.output()
        second = site.start()
        site.until(lambda status: (not status.running and status.switches) or None)
        assert elsewhere.serving() == {target}
        status = site.until(lambda found: found)
        assert [(one.kind, one.outcome) for one in status.switches] == [("switchover", "done")]
        assert site.stop() == 0
        assert "Traceback" not in second.output()


IMPATIENT = """
import monitor.daemon.process
monitor.daemon.process.STOP_WITHIN = 0.1
from monitor.cli.main import main
main()
"""


@pytest.mark.slow
def test_shutdown_timeout_logs_one_line_and_loses_nothing(elsewhere: ServedWorld, tmp_path: Path) -> None:
    """The timeout is 0.1 s here, and GitHub holds the running request for longer."""
    with new_site(tmp_path, elsewhere, defaults={"mode": "observe"}, timing=LONG_TIMEOUTS) as site:
        first, before, target = site.start(program=("-c", IMPATIENT)), elsewhere.serving(), other(elsewhere)
        site.until(lambda status: (status.leader and pool(status).epoch is not None) or None)
        with elsewhere.rule(WRITE, delay=TIMEOUT) as held:
            asked = site.run("switchover", "linux", "--to", target, "--yes", "--force", "--timeout", "0")
            assert asked.code == Exit.NO_ANSWER
            poll(lambda: held.hits or None, site.diagnostics)
            assert first.end() == Exit.ERROR
        result = first.output().splitlines()
        (stopping,) = [number for number, line in enumerate(result) if line.split("]", 1)[-1].strip() == "stopping"]
        (last,) = result[stopping + 1 :]
        assert "shutdown timed out" in last
        assert elsewhere.serving() >= before
        site.start()
        site.until(lambda status: (not status.running and status.switches) or None)
        assert elsewhere.serving() == {target}
        assert site.stop() == 0


LOGGING = """
import asyncio, sys
from monitor.model.settings import LogSettings
from monitor.system.log import configure
from monitor.daemon.schedule import Schedule

async def fails():
    token = "ghp_" + "secret"
    raise RuntimeError("on purpose")

async def main():
    heard = asyncio.Event()
    schedule = Schedule(lambda name: None)
    async def fail():
        heard.set()
        await fails()
    schedule.every(60.0, "job", fail, spread=False)
    schedule.start()
    await heard.wait()
    for _ in range(100):
        await asyncio.sleep(0)
    schedule.close()

configure(LogSettings(format=sys.argv[1]))
asyncio.run(main())
print("ended")
"""


def _log(form: str, stderr: int) -> CommandResult:
    # Run buffered, as users do: unbuffered output leaves nothing to flush at exit.
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONUNBUFFERED"}
    done = subprocess.run(
        [sys.executable, "-c", LOGGING, form],
        stdout=subprocess.PIPE,
        stderr=stderr,
        env=environment,
        text=True,
        check=False,
        timeout=60,
    )
    return CommandResult(done.returncode, done.stdout, done.stderr or "")


@pytest.mark.parametrize("form", ["console", "json"])
def test_internal_error_is_logged_without_local_values(form: str) -> None:
    result = _log(form, subprocess.PIPE)
    assert (result.code, result.out) == (0, "ended\n")
    assert "on purpose" in result.err
    assert "scheduled task failed" in result.err
    assert "ghp_secret" not in result.err


@pytest.mark.skipif(not Path("/dev/full").exists(), reason="this system has no /dev/full")
@pytest.mark.parametrize("form", ["console", "json"])
def test_full_log_disk_does_not_stop_the_daemon(form: str) -> None:
    with Path("/dev/full").open("w", encoding="utf-8") as full:
        result = _log(form, full.fileno())
    assert (result.code, result.out) == (0, "ended\n")
