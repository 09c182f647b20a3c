"""The JSON log of a real run: every line is one object, and ids lead from a line to its cycle, poll and switch."""

import json
import signal
from pathlib import Path
from typing import Any

import pytest
from support.cli.site import AWAY, ServedWorld, new_site, poll, retry_while_refused

from monitor.cli.options import Exit

pytestmark = pytest.mark.full

FIELDS = {"timestamp", "level", "event"}
OUTSIDE = {"monitoring started", "stopping", "stopped", "SIGHUP received; reloading the configuration"}


@pytest.mark.slow
def test_log_lines_carry_the_ids_of_their_cycle_poll_and_switch(served: ServedWorld, tmp_path: Path) -> None:
    with new_site(tmp_path, served, log={"format": "json", "level": "debug"}) as site:
        daemon = site.start()
        site.ready()
        result = retry_while_refused(site.run, "switchover", "linux", "--to", AWAY, "--yes")
        assert result.code == Exit.OK, result
        daemon.send_signal(signal.SIGHUP)
        poll(lambda: "SIGHUP received" in daemon.output(), daemon.output)
        assert site.stop() == 0
        lines: list[dict[str, Any]] = [json.loads(line) for line in daemon.output().splitlines()]
    assert all(line.keys() >= FIELDS for line in lines)
    begun = next(line for line in lines if line["event"] == "switch started")
    ended = next(line for line in lines if line["event"] == "switch ended")
    written = [line for line in lines if line["event"] == "gate written"]
    assert begun["switch"] == ended["switch"]
    assert len(written) >= 2
    for line in (begun, ended, *written):
        assert line["switch"] == begun["switch"]
        assert line["cycle"]
    assert all(line["github_request"] for line in written)
    assert len({line["cycle"] for line in lines if line.get("switch") == begun["switch"]}) > 1
    asked = [line for line in lines if line["event"] == "github response"]
    assert all(("poll" in line) != ("cycle" in line) for line in asked), "asked by a poll or by a cycle"
    polls = {line["poll"].partition("#")[0] for line in asked if "poll" in line}
    assert polls - {f"stranded/{begun['switch']}"} == {"github/acme"}
    assert {written[0]["github_request"]} <= {line["github_request"] for line in asked}
    loose = {line["event"] for line in lines if not line.keys() & {"cycle", "poll"}}
    assert loose <= OUTSIDE | {"configuration reloaded; no changes"}, loose
