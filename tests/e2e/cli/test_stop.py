"""After a signal, the daemon finishes the running request, starts no other, and exits."""

import json
import signal
from pathlib import Path

import pytest
from support.cli.site import LONG_TIMEOUTS, TIMEOUT, Process, ServedWorld, Site, new_site, other, poll

pytestmark = pytest.mark.full

WRITES = "^(PUT|PATCH) "


def asks(site: Site, target: str) -> Process:
    """Request a switchover in a process that waits for the result."""
    arguments = ("switchover", "linux", "--to", target, "--yes", "--force", "--config", str(site.config))
    return Process(arguments, site.folder / "asked.log")


@pytest.mark.slow
def test_running_request_completes_and_the_next_start_resumes_the_switch(served: ServedWorld, tmp_path: Path) -> None:
    with new_site(tmp_path, served, log={"format": "json"}, timing=LONG_TIMEOUTS) as site:
        daemon, before, target = site.start(), served.serving(), other(served)
        site.ready()
        with served.rule(WRITES, delay=TIMEOUT) as slow:
            asked, earlier = asks(site, target), len(served.proxy.writes)
            poll(lambda: slow.hits, daemon.output)
            daemon.send_signal(signal.SIGTERM)
            poll(lambda: "stopping" in daemon.output(), daemon.output)
        assert daemon.wait() == 0
        asked.kill()
        writes = len(served.proxy.writes) - earlier
        lines = [json.loads(line) for line in daemon.output().splitlines()]
        events = [line["event"] for line in lines]
        assert events.index("stopping") < events.index("gate written"), "its answer came after the signal"
        assert events.count("gate written") == writes == 1, "and no further one was sent"
        assert events[-1] == "stopped"
        assert served.serving() >= before, "both may be open, but not both shut"
        site.start()
        site.until(lambda status: (not status.running and served.serving() == {target}) or None, 90.0)
        assert site.stop() == 0
        assert "became leader" in daemon.output()


@pytest.mark.slow
def test_second_signal_stops_the_daemon_at_once(served: ServedWorld, tmp_path: Path) -> None:
    with new_site(tmp_path, served, timing=LONG_TIMEOUTS) as site:
        daemon = site.start()
        site.ready()
        with served.rule(WRITES, delay=TIMEOUT) as slow:
            asked = asks(site, other(served))
            poll(lambda: slow.hits, daemon.output)
            daemon.send_signal(signal.SIGTERM)
            poll(lambda: "stopping" in daemon.output(), daemon.output)
            daemon.send_signal(signal.SIGTERM)
            assert daemon.wait() == 128 + signal.SIGTERM
        asked.kill()
        assert daemon.output().splitlines()[-1].endswith("signal=SIGTERM")
