"""The daemon accepts the commands at the end of an incident report."""

import re
from pathlib import Path

import pytest
from support.e2e.operator import ask, ready
from support.e2e.rig import HOME

from monitor.model.request import Verb
from monitor.reports import incident

pytestmark = [pytest.mark.anyio, pytest.mark.full]
COMMAND = re.compile(r"`arc-monitor (switchover --back|resume|stranded) ([^`]+)`")
VERBS = {"switchover --back": Verb.FAILBACK, "resume": Verb.RESUME, "stranded": Verb.STRANDED}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("verb", "target", "serve", "named"),
    [
        (Verb.DRAIN, f"linux@{HOME}", "all", {"resume", "stranded"}),
        (Verb.FAILOVER, "linux", "one", {"switchover --back", "stranded"}),
        (Verb.FAILOVER, HOME, "all", {"resume", "stranded"}),
    ],
)
async def test_commands_in_the_report_are_valid(
    tmp_path: Path, verb: Verb, target: str, serve: str, named: set[str]
) -> None:
    rig = await ready(tmp_path, serve=serve)
    assert (await ask(rig, verb, target, reason="upgrade")).code == "ok"
    (switch,) = rig.switches()
    commands = COMMAND.findall(incident(switch))
    assert {name for name, _ in commands} == named
    await rig.run(400)
    for name, argument in commands:
        answer = await ask(rig, VERBS[name], argument, dry_run=True)
        assert answer.code == "ok", answer.answer
