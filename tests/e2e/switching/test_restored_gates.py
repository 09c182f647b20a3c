"""After Terraform has reset the gates, the pool is the top problem, and a command or mode auto restores it."""

from dataclasses import replace

import pytest
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

from monitor.act.enforce import MAX_REVERTS
from monitor.model.request import Request, RequestState, Verb
from monitor.model.switch import Phase
from monitor.status.headline import headline
from monitor.status.pools import Capacity, pool_doc

pytestmark = pytest.mark.anyio

RESTORE = f"arc-monitor switchover linux --to {AWAY}"


class Managed(Rig):
    """A fleet whose runner groups Terraform manages without ``ignore_changes``."""

    def __post_init__(self):
        super().__post_init__()
        self.planned = {cluster: self.world.github.groups.named(f"arc-{cluster}") for cluster in (HOME, AWAY)}

    def apply(self, *clusters):
        groups = self.world.github.groups
        for planned in (self.planned[cluster] for cluster in clusters or self.planned):
            groups.put(replace(groups.named(planned.name), repositories=planned.repositories))

    async def ask(self, verb, target="linux", **arguments):
        name = f"r-{self.clock.now()}"
        await self.store.submit(Request(name, verb, "ann", self.clock.now(), target, arguments))
        while (answer := await self.store.request(name)).state in {RequestState.NEW, RequestState.RUNNING}:
            await self.run(10)
        return answer


async def moved(tmp_path, fault="region_dark", verb=Verb.FAILOVER, **defaults):
    """Return a fleet that has left eu-west, which is broken."""
    rig = Managed(tmp_path, changes={"defaults": {"mode": "auto", "overflow": "never"} | defaults})
    await rig.run(SETTLED)
    assert (await rig.ask(verb, to=AWAY)).code == "ok"
    if fault:
        rig.world.faults.start(fault, cluster=HOME)
    await rig.run(60)
    return rig


@pytest.mark.parametrize(
    ("setup", "reset"),
    [
        ({}, ()),
        ({}, (AWAY,)),
        ({"fault": "controller_down"}, ()),
        ({"verb": Verb.SWITCHOVER}, ()),
        ({"order": "fence-first"}, ()),
    ],
    ids=["both groups", "only the standby's group", "controller down", "no fence", "fence-first"],
)
async def test_mode_auto_restores_the_gates(tmp_path, setup, reset):
    rig = await moved(tmp_path, **setup)
    fences = (await rig.run(5)).pools["linux"].fences
    rig.apply(*reset)
    state = (await rig.run(60)).pools["linux"]
    assert (rig.serving(), state.fences, state.reverts) == ({AWAY}, fences, 1)


@pytest.mark.full
async def test_mode_auto_gives_up_after_its_limit_of_corrections(tmp_path):
    rig = await moved(tmp_path)
    for _ in range(MAX_REVERTS):
        rig.apply()
        await rig.run(150)
        assert rig.serving() == {AWAY}
    rig.apply()
    status = await rig.run(150)
    assert (rig.serving(), status.pools["linux"].phase) == ({HOME}, Phase.NEEDS_HUMAN)
    assert (await rig.ask(Verb.SWITCHOVER, to=AWAY)).code == "ok"
    assert (rig.serving(), (await rig.run(5)).pools["linux"].phase) == ({AWAY}, Phase.STABLE)


async def test_move_by_hand_to_a_working_cluster_is_reported_and_kept(tmp_path):
    rig = await moved(tmp_path, fault="")
    rig.apply()
    status = await rig.run(200)
    pool = pool_doc(status, status.fleet.pools["linux"], Capacity(status))
    assert rig.serving() == {HOME}
    assert RESTORE in pool.outlook.sentence
    assert pool.takeover is None or pool.takeover.outcome == "unknown"
    assert (await rig.ask(Verb.SWITCHOVER, to=HOME)).code == "ok"
    assert (await rig.run(5)).pools["linux"].open == (HOME,)


async def test_pool_without_a_working_gate_leads_the_status_with_its_command(tmp_path):
    rig = await moved(tmp_path, mode="observe")
    rig.apply()
    status = await rig.run(200)
    found, pool = headline(status), pool_doc(status, status.fleet.pools["linux"], Capacity(status))
    assert (found.level, rig.serving()) == ("bad", {HOME})
    assert f"jobs are going to {HOME}, which can't run them" in found.sentence
    assert RESTORE in pool.outlook.sentence
    assert RESTORE in status.assessment.member(f"linux@{AWAY}").finding.hints


@pytest.mark.sweep
@pytest.mark.full
@pytest.mark.parametrize(
    ("verb", "target", "arguments"),
    [
        (Verb.SWITCHOVER, "linux", {"to": AWAY}),
        (Verb.SWITCHOVER, HOME, {"to": AWAY}),
        (Verb.FAILOVER, "linux", {"to": AWAY}),
        (Verb.FAILOVER, "linux", {}),
        (Verb.FAILOVER, HOME, {}),
        (Verb.RESUME, f"linux@{AWAY}", {}),
    ],
)
async def test_commands_start_from_the_gates_as_they_are(tmp_path, verb, target, arguments):
    rig = await moved(tmp_path, mode="observe")
    rig.apply()
    await rig.run(60)
    answer = await rig.ask(verb, target, **arguments)
    assert answer.code == "ok", answer.answer
    assert (rig.serving(), (await rig.run(5)).pools["linux"].fenced) == ({AWAY}, {HOME})
    assert (await rig.ask(Verb.SWITCHOVER, to=AWAY)).code == "nothing-to-do"


async def test_switchover_to_the_active_cluster_closes_an_externally_opened_standby(tmp_path):
    rig = await moved(tmp_path, fault="", verb=Verb.SWITCHOVER)
    rig.apply(HOME)
    await rig.run(60)
    assert rig.serving() == {HOME, AWAY}
    assert (await rig.ask(Verb.SWITCHOVER, to=AWAY)).code == "ok"
    assert rig.serving() == {AWAY}
