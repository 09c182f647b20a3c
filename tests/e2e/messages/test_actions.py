"""An outage that is resolved from a phone, from the link in a notification to running jobs."""

from pathlib import Path

import pytest
from support.e2e.paged import FACING, PagerRig
from support.e2e.replicas import Replicas
from support.e2e.rig import AWAY, HOME, SETTLED
from support.web.phone import PAGE, Phone
from support.web.tokens import TOKEN

from monitor.model.flow import FlowState
from monitor.status.actions import Links
from monitor.web.actions import Actions
from monitor.web.app import app
from monitor.web.publisher import Publisher

pytestmark = [pytest.mark.anyio, pytest.mark.full]


@pytest.mark.parametrize("mode", ["observe", "propose"])
async def test_a_link_in_a_notification_ends_the_outage(tmp_path: Path, mode: str) -> None:
    rig = PagerRig(tmp_path, changes={"defaults": {"mode": mode, "overflow": "never"}})
    await rig.run(SETTLED)
    assert rig.link == ""
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(1500, lambda _: rig.link)
    phone = rig.phone()
    await phone.open(rig.link)
    plan = await phone.press(by="Ann")
    assert (f"Fail over linux to {AWAY}?" if mode == "propose" else "Fail over linux?") in plan
    assert f"linux jobs queued in {HOME}" in plan
    assert f"from {HOME} to {AWAY}" in plan
    assert rig.serving() == {HOME}
    assert "Started" in await phone.press()
    await rig.run(900, lambda status: not status.running and rig.serving() == {AWAY})
    status = await rig.run(300, lambda status: status.assessment.flows[f"linux@{AWAY}"].state is FlowState.SERVES)
    text = await phone.open(phone.url)
    assert f"Done New linux jobs now run in {AWAY}." in text
    assert "Confirmed by Ann" in text
    assert [(one.what, one.by) for one in status.history if one.intent] == [("failover done", "Ann (via link)")]


async def test_action_confirmed_on_a_follower_is_run_by_the_leader(tmp_path: Path) -> None:
    replicas = Replicas(tmp_path)
    await replicas.healthy()
    follower, clock = replicas.follower, replicas.clock
    links = Links(lambda: (TOKEN.encode(),), PAGE, clock)
    actions = Actions(links, follower.store, Publisher(), clock, lambda _: replicas.run(5))
    phone = Phone(app(Publisher(), clock, access=FACING, actions=actions))
    await phone.open(f"{PAGE}/act?token={links.sign(f'switchover linux --to {AWAY}')}")
    await phone.press(by="Ann")
    assert "Started" in await phone.press()
    await replicas.run(900, lambda: replicas.rig.serving() == {AWAY})
    assert {name for _, name, _ in replicas.writes} == {replicas.leader.name}
