"""GitHub stops accepting the version of the runners in every cluster; the whole daemon, in simulated time."""

from pathlib import Path

import pytest
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

from monitor.assess.checks import Check
from monitor.model.status import Status

pytestmark = [pytest.mark.anyio, pytest.mark.full]

GITHUB_COM = "https://github.com/acme"
VERSION = "2.334.0"


def version_check(status: Status, cluster: str) -> Check | None:
    checks = status.assessment.readiness[f"linux@{cluster}"].checks
    return next((one for one in checks if one.name == "version"), None)


@pytest.mark.parametrize(("arc", "code"), [("0.13.1", "RunnersPending"), ("0.15.0", "ScaleSetOutdated")])
async def test_expiring_version_warns_and_blocks_failover_to_the_same_version(
    arc: str, code: str, tmp_path: Path
) -> None:
    """The images are ``latest``: only GitHub's list of runners tells their version, and the standby has no runner."""
    rig = Rig(tmp_path, options={"url": GITHUB_COM, "arc_version": arc})
    rig.world.faults.start("runner_version_ended", version=VERSION, after=SETTLED + 60.0)
    status = await rig.run(SETTLED)
    warned = {one.subject.name for one in status.assessment.findings if one.code == "RunnerVersionEnding"}
    assert warned == {f"linux@{HOME}", f"linux@{AWAY}"}
    watched: list[bool | None] = []

    def watch(seen: Status) -> None:
        check = version_check(seen, AWAY)
        watched.append(check.passed if check else None)

    status = await rig.run(480.0, watch=watch)
    assert rig.found(code)(status), rig.describe()
    assert {True, False} == set(watched)
    assert (rig.serving(), rig.world.github.landed) == ({HOME}, [])


async def test_version_is_rechecked_when_it_expires_without_notice(tmp_path: Path) -> None:
    """GitHub reports no end date for the version until ARC has marked the scale set."""
    rig = Rig(tmp_path, options={"url": GITHUB_COM})
    await rig.run(SETTLED)
    rig.world.faults.start("runner_version_ended", version=VERSION)
    status = await rig.run(600.0)
    finding = rig.found("ScaleSetOutdated")(status)
    assert finding is not None
    assert f"no longer accepts its runner version, {VERSION}" in finding.sentence
    assert (rig.serving(), rig.world.github.landed) == ({HOME}, [])


async def test_wrongly_rejected_version_triggers_failover(tmp_path: Path) -> None:
    image = f"ghcr.io/actions/actions-runner:{VERSION}"
    rig = Rig(tmp_path, options={"url": GITHUB_COM, "runner_image": image})
    await rig.run(SETTLED)
    rig.world.faults.start("runners_outdated", cluster=HOME, scale_set="linux")
    status = await rig.run(900.0, lambda seen: rig.serving() == {AWAY} and not seen.running)
    finding = rig.found("ScaleSetOutdated")(status)
    assert finding is not None
    assert "by mistake" in finding.sentence
