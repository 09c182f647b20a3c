"""A daemon that has just started reads everything at once, and says "Starting" until it knows."""

import asyncio

import pytest
from support.e2e.installations import INSTALLATIONS, TOKEN
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

from monitor.daemon.process import ConfigReloader, PollSchedule
from monitor.status.headline import headline

pytestmark = [pytest.mark.anyio, pytest.mark.full]


def started(tmp_path, installation, **changes):
    rig = Rig(tmp_path, installation=installation, changes=changes)
    rig.clock.advance(SETTLED)
    rig.crash()
    return rig


@pytest.mark.parametrize("installation", INSTALLATIONS)
async def test_headline_is_starting_until_every_source_was_read(tmp_path, installation):
    rig = started(tmp_path, installation)
    for target in [target for target in rig.daemon.targets if target != "status-page"]:
        top = headline(await rig.cycle())
        assert (top.title, top.attention) == ("Starting", "none")
        assert ("GitHub" if target.startswith("github/") else target.partition("/")[2]) in top.sentence
        await rig.daemon.poll(target)
        rig.clock.advance(rig.settings.fleet.timing.cycle)
    assert headline(await rig.cycle()).title == "All healthy"
    assert (await rig.reported()).pages == []


async def test_source_that_is_never_read_is_not_called_starting_or_responding(tmp_path):
    rig = started(tmp_path, TOKEN)
    for _ in range(12):
        for cluster in (HOME, AWAY):
            await rig.daemon.poll(f"cluster/{cluster}")
        top = headline(await rig.cycle())
        rig.clock.advance(rig.settings.fleet.timing.cycle)
    assert top.title == "No data from GitHub"
    assert "responding" not in top.sentence


async def test_first_polls_and_their_cycle_do_not_wait_for_the_interval(tmp_path):
    rig = started(tmp_path, TOKEN, timing={"poll": "1h", "cycle": "1h", "lease": "3h"})
    known, see = asyncio.Event(), rig.witness.see
    rig.witness.see = lambda status: (see(status), headline(status).title == "All healthy" and known.set())
    schedule = PollSchedule(rig.daemon)
    schedule.start(ConfigReloader(rig.daemon, rig.settings))
    try:
        async with asyncio.timeout(60):
            await known.wait()
    finally:
        schedule.stop()
        schedule.close()
    assert {stats.polls for stats in rig.daemon.board.polls.values()} == {1}
