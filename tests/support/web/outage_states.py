"""States that people misread at a glance, as a whole daemon over the simulated world reports them."""

from collections.abc import Awaitable, Callable, Mapping
from pathlib import Path

from support.e2e.rig import AWAY, HOME, Rig

from monitor.model.status import Status
from monitor.model.switch import Pause
from monitor.model.verdict import Health

HOUR = 3600.0
Night = Callable[[Path], Awaitable[tuple[Rig, Status]]]


async def _settled(folder: Path, mode: str = "auto", **policy: str) -> Rig:
    rig = Rig(folder, pools=("linux", "gpu"), sentinels=("web", "api"), changes={"defaults": {"mode": mode, **policy}})
    await rig.run(900.0)
    return rig


def _asks(status: Status) -> object:
    """Return whether jobs are queued and a command would help."""
    return all(decision.remedy for decision in status.decisions.values())


async def _until_paged(rig: Rig) -> Status:
    """Run until the operator opens the page, which is after the pager has rung."""
    await rig.run(HOUR, _asks)
    return await rig.run(180.0, lambda status: status.records.paging)


def _settles(status: Status) -> bool:
    """Whether GitHub counts as healthy again, and members do not yet, though nothing is wrong with them."""
    healthy = status.assessment.github("acme").health is Health.HEALTHY
    return healthy and not status.assessment.findings and _any_unhealthy(status)


def _any_unhealthy(status: Status) -> bool:
    return any(verdict.health is not Health.HEALTHY for verdict in status.assessment.verdicts.values())


async def paused(folder: Path) -> tuple[Rig, Status]:
    """A region goes down while its pools are paused for hours."""
    rig = await _settled(folder)
    now = rig.clock.now()
    await rig.store.save_pause(Pause("", "kim", "upgrade", now, now + 4 * HOUR))
    rig.world.faults.start("region_dark", cluster=HOME)
    return rig, await _until_paged(rig)


async def observed(folder: Path) -> tuple[Rig, Status]:
    """A region starts no runners, and the pools' mode is ``observe``."""
    rig = await _settled(folder, "observe")
    rig.world.faults.start("runners_pending", cluster=HOME)
    return rig, await _until_paged(rig)


async def second_region(folder: Path) -> tuple[Rig, Status]:
    """After a failover the first region was repaired but must stay closed, and now the second one fails."""
    rig = await _settled(folder, overflow="never")
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(HOUR, lambda _: rig.serving() == {AWAY})
    rig.world.faults.clear("runners_pending", cluster=HOME)
    await rig.run(1.2 * HOUR)
    rig.world.faults.start("runners_pending", cluster=AWAY)
    return rig, await _until_paged(rig)


async def both_regions(folder: Path) -> tuple[Rig, Status]:
    """After a failover the second region fails too, and the first one was not repaired."""
    rig = await _settled(folder)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(HOUR, lambda _: rig.serving() == {AWAY})
    await rig.run(900.0)
    rig.world.faults.start("runners_pending", cluster=AWAY)
    return rig, await rig.run(900.0)


async def github(folder: Path) -> tuple[Rig, Status]:
    """GitHub returns errors, and declares an incident."""
    rig = await _settled(folder)
    rig.world.faults.start("github_errors", status=503)
    rig.world.faults.start("status_incident")
    return rig, await rig.run(300.0)


async def dark_standby(folder: Path) -> tuple[Rig, Status]:
    """The API of the standby's cluster has been unreachable for 40 minutes."""
    rig = await _settled(folder)
    rig.world.faults.start("api_unreachable", cluster=AWAY)
    return rig, await rig.run(2400.0)


async def after_github(folder: Path) -> tuple[Rig, Status]:
    """GitHub had an outage of a few minutes, which has only just been resolved."""
    rig = await _settled(folder)
    rig.world.faults.start("github_errors", status=503)
    await rig.run(300.0)
    rig.world.faults.clear_all()
    return rig, await rig.run(HOUR, _settles)


NIGHTS: Mapping[str, Night] = {
    "paused": paused,
    "observe": observed,
    "second-region": second_region,
    "both-regions": both_regions,
    "github-down": github,
    "dark-standby": dark_standby,
    "after-github": after_github,
}
