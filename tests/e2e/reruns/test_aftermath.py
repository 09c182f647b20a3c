"""A switch lists the jobs that it stranded, or reports that they are unknown."""

from pathlib import Path

import pytest
from support.e2e.operator import ask
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

from monitor.decide.reruns.search import shut_members
from monitor.model.request import Verb
from monitor.model.switch import Intent, SwitchKind
from monitor.reports import incident
from monitor.status.build import document

pytestmark = [pytest.mark.anyio, pytest.mark.full]


async def left(folder: Path, until=None) -> Rig:
    """Return a rig that has failed over because its active cluster could start no runner."""
    rig = Rig(folder, changes={"automation": {"rescue_repositories": ["*"]}})
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(900, until or (lambda status: rig.serving() == {AWAY} and not status.running))
    return rig


def switch(rig: Rig) -> Intent:
    (found,) = (one for one in rig.switches() if one.kind is SwitchKind.FAILOVER)
    return found


async def test_stranded_jobs_stay_on_the_failover_until_they_run_elsewhere(tmp_path: Path) -> None:
    rig = await left(tmp_path)
    await rig.run(2 * rig.settings.fleet.thresholds.queue_age + 60)
    behind = switch(rig).stranded
    assert behind is not None
    assert {job.member for job in behind.standing} == {f"linux@{HOME}"}
    assert f"`arc-monitor stranded linux@{HOME}`" in incident(switch(rig))
    assert rig.status is not None
    (reported,) = (one for one in document(rig.status).switches if one.kind == "failover")
    assert reported.stranded is not None
    assert [job.job for job in reported.stranded.jobs] == [job.id for job in behind.jobs]
    assert (await ask(rig, Verb.STRANDED, "", rescue="true")).code == "ok"
    await rig.run(rig.settings.fleet.thresholds.queue_age + 60)
    after = switch(rig).stranded
    assert after is not None
    assert ([job.id for job in after.jobs], after.standing) == ([job.id for job in behind.jobs], ())


async def test_stranded_jobs_are_unknown_while_github_is_unreachable(tmp_path: Path) -> None:
    rig = await left(tmp_path, lambda status: status.switches and shut_members(status.switches[-1]))
    rig.world.faults.start("github_errors")
    await rig.run(60)
    assert switch(rig).stranded is None
    assert "## Stranded jobs\n\nNo data: " in incident(switch(rig))
    rig.world.faults.clear("github_errors")
    await rig.run(2 * rig.settings.fleet.thresholds.queue_age)
    behind = switch(rig).stranded
    assert behind is not None
    assert behind.standing
