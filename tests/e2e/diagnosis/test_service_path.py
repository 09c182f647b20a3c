"""What the whole daemon learns about scale sets from the Actions service, in simulated time."""

from pathlib import Path

import pytest
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

from monitor.model.signal import Path as SignalPath

pytestmark = [pytest.mark.anyio, pytest.mark.full]


def started(folder: Path) -> Rig:
    """A rig whose connection asks for the Actions service."""
    connection = {"url": "https://github.example/acme", "token_file": "token", "sentinel_repositories": ["web"]}
    rig = Rig(folder, changes={"github": {"acme": {**connection, "actions_service": True}}})
    rig.world.github.add_group("parked")
    return rig


async def test_actions_service_reports_a_healthy_fleet_as_healthy(tmp_path: Path) -> None:
    rig = started(tmp_path)
    status = await rig.run(900.0)
    observation = status.snapshot.github["acme"]
    assert rig.codes() == set()
    assert {(one.group, one.name) for one in observation.scale_sets or () if one.found} == {
        (f"arc-{HOME}", "linux"),
        (f"arc-{AWAY}", "linux"),
    }
    assert (observation.gaps, rig.world.github.landed) == ((), [])


async def test_actions_service_confirms_that_runners_do_not_start(tmp_path: Path) -> None:
    rig = started(tmp_path)
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    paths: set[SignalPath] = set()

    def confirmed(_: object) -> bool:
        assert rig.status is not None
        for finding in rig.status.assessment.findings:
            if finding.code == "RunnersPending" and finding.subject.name == f"linux@{HOME}":
                paths.update(finding.paths)
        return {SignalPath.KUBERNETES, SignalPath.SERVICE} <= paths

    await rig.run(1200.0, confirmed)


async def test_a_moved_scale_set_is_found_in_its_new_group(tmp_path: Path) -> None:
    rig = started(tmp_path)
    await rig.run(120.0)
    github = rig.world.github
    home, parked = github.groups.named(f"arc-{HOME}"), github.groups.named("parked")
    assert home is not None
    assert parked is not None
    scale_set = github.find_scale_set(home.id, "linux")
    assert scale_set is not None
    github.update_scale_set(scale_set.id, parked.id, None)
    await rig.run(60.0, rig.found("ScaleSetMoved"))
    assert rig.status is not None
    moved = next(one for one in rig.status.assessment.findings if one.code == "ScaleSetMoved")
    assert moved.subject.name == f"linux@{HOME}"
    assert "parked" in moved.sentence


async def test_down_region_is_confirmed_by_its_assigned_jobs(tmp_path: Path) -> None:
    rig = started(tmp_path)
    await rig.run(SETTLED)
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(1200.0, lambda _: rig.serving() == {AWAY})
