"""Causes of the remaining alerts: those that take longer than any scenario file, or concern the daemon itself."""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
from support.alerting.simulated import Scraped
from support.e2e.play import FollowerLease
from support.e2e.rig import AWAY, HOME, Rig

from monitor.model.errors import Transient
from monitor.model.request import Request, Verb
from monitor.sim.build import CANARY
from monitor.store.sqlite import SqliteStore

MINUTE, HOUR = 60.0, 3600.0
SLOW: Mapping[str, object] = {
    "timing": {"poll": "60s", "cycle": "30s", "lease": "120s", "quiet_start": "3m", "freshness": "3m"}
}
"""Timing for situations that take hours: one poll per minute."""


@dataclass
class ScrapedRig:
    """A rig, and what Prometheus scrapes of it."""

    folder: Path
    patch: pytest.MonkeyPatch
    scraped: Scraped = field(default_factory=Scraped)

    def rig(self, **options: Any) -> Rig:
        """A rig with these options."""
        return Rig(self.folder, **options)

    async def run(self, rig: Rig, seconds: float) -> None:
        """Run the rig, and scrape it."""
        await rig.run(seconds, watch=self.scraped.see)

    async def ask(self, rig: Rig, verb: Verb, target: str, **arguments: str) -> None:
        """Store an operator's request, as the command does."""
        now = rig.clock.now()
        await rig.store.submit(Request(f"r-{now:.0f}", verb, "ann", now, target, arguments))


async def rerun_rejected(stage: ScrapedRig) -> None:
    rig = stage.rig(changes={"defaults": {"rescue": "auto"}}, interval=90.0)
    await stage.run(rig, 2 * MINUTE)
    rig.world.faults.start("run_writes_fail", action="rerun", status=403)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await stage.run(rig, 20 * MINUTE)


async def standby_restricted(stage: ScrapedRig) -> None:
    rig = stage.rig()
    await stage.run(rig, 3 * MINUTE)
    rig.world.faults.start("group_restricted", group=f"arc-{AWAY}")
    await stage.run(rig, 33 * MINUTE)


async def kill_switch(stage: ScrapedRig) -> None:
    rig = stage.rig(changes={"automation": {"kill_switch_file": "STOP"}})
    (stage.folder / "STOP").write_text("maintenance")
    await stage.run(rig, 7 * MINUTE)


async def long_pause(stage: ScrapedRig) -> None:
    rig = stage.rig(changes=SLOW)
    await stage.run(rig, 5 * MINUTE)
    await stage.ask(rig, Verb.PAUSE, "linux", reason="network", until=str(rig.clock.now() + 6 * HOUR))
    await stage.run(rig, 4 * HOUR + 5 * MINUTE)


async def repeatedly_reverted(stage: ScrapedRig) -> None:
    rig = stage.rig()
    await stage.run(rig, 5 * MINUTE)
    await stage.ask(rig, Verb.DRAIN, AWAY, reason="maintenance")
    await stage.run(rig, 2 * MINUTE)
    for _ in range(5):
        rig.world.faults.start("group_access_changed", group=f"arc-{AWAY}", repositories=["web", CANARY])
        await stage.run(rig, 3 * MINUTE)


async def opened_in_mode_observe(stage: ScrapedRig) -> None:
    rig = stage.rig(changes={"defaults": {"mode": "observe"}})
    await stage.run(rig, 5 * MINUTE)
    rig.world.faults.start("group_access_changed", group=f"arc-{AWAY}", repositories=["web", CANARY])
    await stage.run(rig, 15 * MINUTE)


async def no_job_to_verify_by(stage: ScrapedRig) -> None:
    rig = stage.rig(interval=0.0, changes={"defaults": {"mode": "auto", "verify_within": "2h"}})
    await stage.run(rig, 5 * MINUTE)
    await stage.ask(rig, Verb.SWITCHOVER, "linux", to=AWAY, reason="maintenance")
    await stage.run(rig, 35 * MINUTE)


async def drained_region_fails(stage: ScrapedRig) -> None:
    rig = stage.rig()
    await stage.run(rig, 5 * MINUTE)
    await stage.ask(rig, Verb.DRAIN, AWAY, until=str(rig.clock.now() + 5 * MINUTE), reason="upgrade")
    await stage.run(rig, 2 * MINUTE)
    rig.world.faults.start("region_dark", cluster=AWAY)
    await stage.run(rig, 26 * MINUTE)


async def no_leader(stage: ScrapedRig) -> None:
    rig = stage.rig()
    rig.daemon = rig.make_daemon(rig.store, FollowerLease(), rig.seams())
    await stage.run(rig, 5 * MINUTE)


async def disk_full(stage: ScrapedRig) -> None:
    rig = stage.rig()
    await stage.run(rig, 3 * MINUTE)

    async def full(*_: object, **__: object) -> None:
        raise Transient("the store's disk is full")

    for name in ("publish", "record", "save_intent", "finish", "save_pool", "begin"):
        stage.patch.setattr(SqliteStore, name, full)
    await stage.run(rig, 5 * MINUTE)


async def drills_stop(stage: ScrapedRig) -> None:
    policy = {"mode": "auto", "drill_every": "1h", "drill_window": "01:00-01:30"}
    rig = stage.rig(changes={**SLOW, "defaults": policy})
    await stage.run(rig, 15 * MINUTE)
    await stage.ask(rig, Verb.DRILL, "linux", reason="first")
    await stage.run(rig, 3 * HOUR)


SCENES: Mapping[str, Callable[[ScrapedRig], Awaitable[None]]] = {
    "the standby's group is restricted to other workflows for half an hour": standby_restricted,
    "the kill switch file exists": kill_switch,
    "GitHub rejects the re-run of a cancelled run": rerun_rejected,
    "a six-hour pause": long_pause,
    "another process keeps reopening a drained region": repeatedly_reverted,
    "an operator opens the standby of a pool in observe mode": opened_in_mode_observe,
    "a switchover with no job to verify it": no_job_to_verify_by,
    "a region goes down while it is drained": drained_region_fails,
    "another process holds the only replica's lease": no_leader,
    "the store's disk is full": disk_full,
    "hourly drills stop for three hours": drills_stop,
}
