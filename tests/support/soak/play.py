"""Play one timeline from beginning to end, checked by the judge."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import structlog
from support.soak.claims import claims_of
from support.soak.judge import Judge
from support.soak.rig import SoakRig, rig_of
from support.soak.surroundings import SlowRig, run_in_virtual_time
from support.soak.timelines import SETTLE, Timeline
from support.soak.truth import GroundTruth

from monitor.demo.scenario.pages import Pager
from monitor.model.status import Status

Change = Callable[[SoakRig], None]
"""What a test does to the daemon or to the world before a timeline begins."""

JUMP = 3600.0
SLICE = 60.0
"""Seconds between checks of whether the timeline is finished."""


@dataclass(frozen=True)
class Played:
    """The result of a timeline.

    Attributes:
        seconds: of simulated time.
    """

    timeline: Timeline
    judge: Judge
    seconds: float


def quiet() -> None:
    """Disable logging, which is unused here and would cost a tenth of the CPU time."""
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(50), cache_logger_on_first_use=False)


Watch = Callable[[Status], None]


def play(timeline: Timeline, folder: Path, change: Change | None = None, watch: Watch | None = None) -> Played:
    """Play a timeline in a fresh world; ``watch`` is called for every cycle."""
    if timeline.slow:
        return run_in_virtual_time(lambda: _play(timeline, folder, change, watch))
    return asyncio.run(_play(timeline, folder, change, watch))


async def _play(timeline: Timeline, folder: Path, change: Change | None, watch: Watch | None) -> Played:
    if timeline.slow:
        rig: SoakRig = SlowRig(folder, seed=timeline.seed, fleet=timeline.fleet, slow=timeline.slow)
    else:
        rig = rig_of(folder, timeline.fleet, timeline.seed)
    if timeline.quick:
        await rig.know_quick_starts()
    if change is not None:
        change(rig)
    await rig.run(SETTLE)
    began = rig.clock.now()
    judge = Judge(timeline, GroundTruth(rig.world, timeline.fleet), began)
    pager = Pager()

    def look(status: Status) -> None:
        now = rig.clock.now()
        judge.look(claims_of(status, pager.see(status, now)), now)
        if watch is not None:
            watch(status)

    for at, happen in events(timeline, rig):
        if began + at > rig.clock.now():
            await rig.run(began + at - rig.clock.now(), watch=look)
        happen()
    while not judge.over(rig.clock.now()):
        await rig.run(SLICE, watch=look)
    seconds = rig.clock.now() - began
    return Played(timeline, judge, seconds)


def events(timeline: Timeline, rig: SoakRig) -> list[tuple[float, Callable[[], object]]]:
    """What happens, in order of time."""
    found: list[tuple[float, Callable[[], object]]] = []
    for one in timeline.troubles:
        found.append((one.at, partial(rig.world.faults.start, one.fault, **one.arguments)))
        if one.until is not None:
            found.append((one.until, partial(rig.world.faults.clear, one.fault, **one.arguments)))
    found += [(at, rig.crash) for at in timeline.restarts]
    found += [(at, lambda: rig.clock.leap(JUMP)) for at in timeline.jumps]
    return sorted(found, key=lambda pair: pair[0])
