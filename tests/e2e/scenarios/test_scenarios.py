"""What a scenario file can't say of the whole daemon in simulated time: its writes, its start, its first cycles.

The scenarios themselves are files, played by ``test_scenario_files.py``.
"""

from pathlib import Path

import pytest
from support.e2e.rig import AWAY, HOME, SETTLED, START, Rig

pytestmark = [pytest.mark.anyio, pytest.mark.full]
LONG_ENOUGH = 900.0
LISTENER = {"scale_set": "linux"}


TWO_POLLS = 35.0


async def test_failover_opens_the_target_before_closing_the_source(tmp_path: Path) -> None:
    rig = Rig(tmp_path)
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(LONG_ENOUGH, lambda status: rig.serving() == {AWAY} and not status.running)
    groups = [rig.world.github.groups.named(f"arc-{name}") for name in (AWAY, HOME)]
    wanted = [f"/orgs/acme/actions/runner-groups/{group.id}/repositories" for group in groups if group]
    assert [item.path for item in rig.world.github.landed] == wanted


async def test_a_new_daemon_counts_listener_starts_of_the_last_hour(tmp_path: Path) -> None:
    rig = Rig(tmp_path)
    await rig.run(SETTLED)
    rig.world.faults.start("listener_oom", cluster=HOME, **LISTENER)
    rig.clock.advance(60)
    rig.world.step()
    rig.crash()
    await rig.run(TWO_POLLS, rig.found("StaleSession", "SessionStuck", "ListenerCrashLoop"))


async def test_start_is_quiet(tmp_path: Path) -> None:
    rig = Rig(tmp_path)
    rig.world.faults.start("region_dark", cluster=HOME)
    quiet = rig.settings.fleet.timing.quiet_start
    await rig.run(quiet)
    assert rig.clock.now() >= START + quiet
    assert rig.world.github.landed == []


async def test_fenced_failed_member_is_not_reported_healthy_after_a_restart(tmp_path: Path) -> None:
    rig = Rig(tmp_path)
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(LONG_ENOUGH, lambda status: rig.serving() == {AWAY} and not status.running)
    rig.crash()
    codes = set()
    await rig.run(600, watch=lambda status: codes.update(finding.code for finding in status.assessment.findings))
    assert "ReturnedMember" not in codes, rig.describe()
