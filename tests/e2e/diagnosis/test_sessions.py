"""How the whole daemon reports session conflicts, and when it resolves them."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from support.e2e.rig import AWAY, HOME, Rig

from monitor.model.status import Status
from monitor.model.text import is_command
from monitor.model.verdict import Health, Reaction
from monitor.sim.build import Layout

pytestmark = [pytest.mark.anyio, pytest.mark.full]

CONFLICTS = ("StaleSession", "SessionStuck", "ListenerCrashLoop")


async def test_resolved_conflict_does_not_return_after_a_listener_restart(tmp_path: Path) -> None:
    rig = Rig(tmp_path)
    await rig.run(60.0)
    rig.world.faults.start("listener_oom", cluster=HOME, scale_set="linux")
    find = rig.found(*CONFLICTS)
    await rig.run(60.0, until=find)
    listener = rig.world.arcs[HOME].scale_set("linux").listener
    assert listener is not None
    await rig.run(600.0, until=lambda _: listener.session is not None)
    await rig.run(2 * rig.settings.fleet.timing.poll, until=lambda status: not find(status))
    rig.world.faults.start("listener_rollout", cluster=HOME, scale_set="linux")
    found: list[object] = []

    def watch(status: Status) -> None:
        found.append(find(status))

    await rig.run(120.0, watch=watch)
    assert set(found) == {None}


class Alone(Rig):
    """Both clusters have the same scale set, and the daemon watches the one whose listener is refused."""

    def document(self) -> Mapping[str, object]:
        whole: Any = super().document()
        members = [one for one in whole["pools"]["linux"]["members"] if one["cluster"] == AWAY]
        pools = {"linux": {**whole["pools"]["linux"], "members": members}}
        return {**whole, "defaults": {"mode": "observe"}, "clusters": {AWAY: whole["clusters"][AWAY]}, "pools": pools}


@pytest.mark.parametrize(("named", "code"), [(True, "DuplicateScaleSet"), (False, "SessionStuck")])
async def test_single_cluster_advice_does_not_harm_another_cluster(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, *, named: bool, code: str
) -> None:
    if not named:  # an old GitHub Enterprise Server reports no runner version
        monkeypatch.setattr("monitor.observe.github.groups.runner_lists._versions", lambda _: {})
    rig = Alone(tmp_path, layout=Layout.SHARED_GROUP)
    advice: set[str] = set()

    def watch(status: Status) -> None:
        advice.update(hint for finding in status.assessment.findings for hint in finding.hints)

    status = await rig.run(700.0, watch=watch)
    finding = rig.found(code)(status)
    assert finding is not None, rig.describe()
    assert (finding.health, finding.reaction) == (Health.DEGRADED, Reaction.ALERT)
    assert rig.codes() == {code}
    assert not [hint for hint in advice if is_command(hint) and "autoscalingrunnerset" in hint]
    assert rig.switches() == ()
