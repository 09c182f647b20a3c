"""The jobs that a switch left stranded are written down with it, or stay unknown: never are they said to be none."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

import pytest
from decide.scene import EU, NOW, Scene, pool
from decide.test_aftermath import AGE, JOB, MEMBER, ended
from sim_clock import FakeClock
from structlog.contextvars import merge_contextvars
from structlog.testing import capture_logs

from monitor.act.stranded_follow_up import TOO_SOON, StrandedJobFollowUp
from monitor.act.stranded_jobs import StrandedJobSearch
from monitor.model.errors import MonitorError, Transient
from monitor.model.fleet import Fleet
from monitor.model.github import Job, Run, Unfinished
from monitor.model.switch import Intent, LeftBehind

pytestmark = pytest.mark.anyio
WAITS = Job(1, 10, "acme/web", "build", "queued", ("linux",), NOW - 900, NOW - 900)


@dataclass
class World:
    """GitHub's jobs, the runs of clusters, and the store's ended switches: as much of them as is asked for here."""

    switch: Intent
    found: Unfinished | MonitorError = field(default_factory=lambda: Unfinished((WAITS,)))
    asked: int = 0

    async def unfinished(self, _connection: str, _runs: Sequence[Run], _most: int) -> Unfinished:
        self.asked += 1
        if isinstance(self.found, MonitorError):
            raise self.found
        return self.found

    async def runs(self) -> frozenset[Run]:
        return frozenset()

    async def save_stranded(self, _intent: str, left: LeftBehind) -> None:
        self.switch = replace(self.switch, stranded=left)


class Looks:
    """A daemon's looks after its one switch, which shut eu-west long ago."""

    def __init__(self, fleet: Fleet | None = None, **changes: object) -> None:
        switch = ended(**{"finished_at": NOW - 2 * AGE} | changes)
        old = tuple(replace(record, at=NOW - 2 * AGE) for record in switch.records)
        self.world, self.clock, self.scene = World(replace(switch, records=old)), FakeClock(NOW), Scene()
        world, fleet = self.world, fleet or self.scene.fleet
        search = StrandedJobSearch(fleet, world, dict.fromkeys((EU, "us-east"), world))  # type: ignore[arg-type]
        self.follow_up = StrandedJobFollowUp(fleet, world, search, self.clock)  # type: ignore[arg-type]

    async def look(self) -> LeftBehind | None:
        """A cycle's end, and the look that follows."""
        states = {"linux": replace(self.scene.states["linux"], open=("us-east",))}
        situation = replace(self.scene.with_states(), pools=states, intents=(self.world.switch,))
        self.follow_up.update(None, self.scene.assessment, situation, leads=True)
        await self.follow_up.look()
        return self.world.switch.stranded


async def test_what_is_found_is_written_with_the_switch_and_not_looked_for_at_once_again() -> None:
    looks = Looks()
    behind = await looks.look()
    assert behind is not None
    assert [(job.id, job.member) for job in behind.standing] == [(1, MEMBER)]
    assert behind.unknown == ()
    assert (await looks.look(), looks.world.asked) == (behind, 1)


async def test_what_can_not_be_read_stays_unknown_and_is_asked_for_later() -> None:
    looks = Looks()
    looks.world.found = Transient("502")
    assert [await looks.look(), await looks.look(), looks.world.asked] == [None, None, 1]
    looks.world.found = Unfinished(())
    looks.clock.advance(AGE)
    assert (await looks.look()) == LeftBehind(NOW)


async def test_the_line_about_a_look_that_failed_leads_to_what_it_asked() -> None:
    looks = Looks()
    looks.world.found = Transient("502")
    with capture_logs(processors=[merge_contextvars]) as logged:
        await looks.look()
    assert [(line["event"], line["poll"]) for line in logged] == [
        ("stranded jobs not known", f"stranded/{looks.world.switch.id}")
    ]


async def test_right_after_a_switch_it_is_not_known_who_will_be_taken() -> None:
    looks = Looks(finished_at=NOW - 10)
    looks.world.found = Unfinished(())
    assert (await looks.look()) == LeftBehind(NOW, unknown=(TOO_SOON,))


async def test_jobs_of_a_pool_that_is_configured_no_more_are_not_known_to_be_free() -> None:
    looks = Looks(replace(Scene().fleet, pools={"gpu": pool("gpu")}), stranded=LeftBehind(NOW - AGE, (JOB,)))
    behind = await looks.look()
    assert behind is not None
    assert behind.standing == (JOB,)
    assert behind.unknown == (f"jobs of {MEMBER}, which is not configured any more",)
