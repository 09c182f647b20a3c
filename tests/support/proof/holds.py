"""The blocks that prevent a wanted switch, and one way for a test to trigger each."""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from support.e2e.gate_rigs import SHORT, ScaleSetGroupRig
from support.e2e.rig import AWAY, HOME
from support.proof.judged_system import POOL, JudgedSystem, RequestOutcome

from monitor.model.request import Verb
from monitor.model.switch import Phase
from monitor.model.verdict import BlockCode
from monitor.sim.build import Layout

Setup = Callable[[JudgedSystem], Awaitable[None]]


@dataclass(frozen=True)
class Hold:
    """How to trigger a block in a healthy system that would otherwise switch.

    Attributes:
        bring: triggers the block, and starts the fault that calls for a switch.
        policy: of the pool.
        system: further arguments of the system.
    """

    bring: Setup
    policy: Mapping[str, object] = field(default_factory=dict)
    system: Mapping[str, Any] = field(default_factory=dict)


def _failing(kind: str = "runners_pending", cluster: str = HOME) -> Setup:
    async def bring(system: JudgedSystem) -> None:
        system.fault(kind, cluster)

    return bring


def _with(*kinds: tuple[str, str]) -> Setup:
    """Other faults, each with its cluster, for a while before the one that asks for a switch."""

    async def bring(system: JudgedSystem) -> None:
        for kind, cluster in kinds:
            system.fault(kind, cluster)
        await system.run(60)
        system.fault("runners_pending", HOME)

    return bring


async def _kill_switch(system: JudgedSystem) -> None:
    system.off("ann: hands off")
    system.fault("runners_pending", HOME)


async def _paused(system: JudgedSystem) -> None:
    await system.ask(Verb.PAUSE, reason="a test", until=str(system.clock.now() + 3600))
    system.fault("runners_pending", HOME)


async def _blind(system: JudgedSystem) -> None:
    system.fault("region_dark", HOME)
    system.fault("region_dark", AWAY)


async def _led_anew(system: JudgedSystem) -> None:
    """Crash the leader as the fault begins. The next one has been monitoring all along, but has a quiet start."""
    system.start("b")
    await system.run(30)
    system.fault("region_dark", HOME)
    await system.run(60)
    await system.kill("a")


async def _unread(system: JudgedSystem) -> None:
    system.fault("github_pages_fail", page=1)
    system.fault("runners_pending", HOME)


async def _the_same(system: JudgedSystem) -> None:
    system.fault("controller_down", HOME)
    system.fault("controller_down", AWAY)


async def _running(system: JudgedSystem) -> None:
    """Make the target of an operator's switch fail during verification."""
    await system.ask(Verb.SWITCHOVER, to=AWAY, reason="a test")

    async def waits() -> bool:
        return any(one.phase is Phase.VERIFYING for one in await system.store.running())

    await system.run_until(waits, 120)
    system.fault("region_dark", AWAY)


async def _full(system: JudgedSystem) -> None:
    system.store.full = True
    system.fault("runners_pending", HOME)


async def _denied(system: JudgedSystem) -> None:
    system.fault("runners_pending", HOME)

    async def proposed() -> bool:
        return bool(await system.store.proposals())

    await system.run_until(proposed, 600)
    for proposal in await system.store.proposals():
        await system.ask(Verb.DENY, proposal.id)


async def _one_after_the_other(system: JudgedSystem) -> None:
    """Fail over from one region, repair and resume it, and then make the other one fail."""
    system.fault("region_dark", HOME)

    async def left() -> bool:
        return bool(await system.switches()) and not await system.store.running()

    await system.run_until(left, 900)
    system.heal()
    await system.run(200)
    await system.ask(Verb.RESUME, f"{POOL}@{HOME}", reason="a test", force="true")
    await system.run(20)
    system.fault("region_dark", AWAY)


async def _last_gate(system: JudgedSystem) -> None:
    await system.ask(Verb.DRAIN, f"{POOL}@{AWAY}", reason="a test")
    await system.run(30)
    system.fault("region_dark", HOME)


async def _many(system: JudgedSystem) -> None:
    """Three pools fail at once, one may change gates at a time, and GitHub does not answer the first one's requests."""
    system.fates = [(RequestOutcome.LOST, 0.0)] * 3
    system.fault("region_dark", HOME)


class ManyRig(ScaleSetGroupRig):
    """Pools behind gates of their own: each scale set is parked by itself."""

    def prepare(self) -> None:
        super().prepare()
        for pool in self.pools:
            self.move(AWAY, f"parked-{SHORT[AWAY]}", pool)

    def document(self) -> Mapping[str, object]:
        base = super().document()
        (alike,) = base["pools"].values()  # type: ignore[attr-defined]
        return {**base, "pools": dict.fromkeys(self.pools, alike)}


HOLDS: Mapping[BlockCode, Hold] = {
    BlockCode.KILL_SWITCH: Hold(_kill_switch),
    BlockCode.MODE_OBSERVE: Hold(_failing(), {"mode": "observe"}),
    BlockCode.PAUSED: Hold(_paused),
    BlockCode.OBSERVER_BLIND: Hold(_blind),
    BlockCode.QUIET_START: Hold(_led_anew),
    BlockCode.GITHUB_UNWELL: Hold(_with(("status_incident", ""))),
    BlockCode.CORRELATED: Hold(_the_same),
    BlockCode.NOT_CONFIRMED: Hold(_failing("region_dark")),
    BlockCode.ONE_PATH_ONLY: Hold(_failing("listener_missing")),
    BlockCode.NO_USER_IMPACT: Hold(_failing("listener_missing")),
    BlockCode.GATE_UNKNOWN: Hold(_unread),
    BlockCode.NO_READY_TARGET: Hold(_with(("api_unreachable", AWAY))),
    BlockCode.LAST_OPEN_GATE: Hold(_last_gate, {"serve": "all"}, {"options": {"layout": Layout.ACTIVE_ACTIVE}}),
    BlockCode.SWITCH_RUNNING: Hold(_running),
    BlockCode.STORE_UNWRITABLE: Hold(_full),
    BlockCode.DENIED: Hold(_denied, {"mode": "propose"}),
    BlockCode.SHARED_GATE: Hold(_failing("listener_hang"), system={"options": {"pools": (POOL, "gpu")}}),
    BlockCode.COOL_DOWN: Hold(_one_after_the_other, {"cooldown": "1h"}),
    BlockCode.OTHER_REGION: Hold(_one_after_the_other, {"cooldown": "1m"}, {"region_gap": "1h"}),
    BlockCode.MANY_AT_ONCE: Hold(
        _many, system={"kind": ManyRig, "options": {"pools": (POOL, "macos", "windows")}, "max_at_once": 1}
    ),
    BlockCode.BUDGET_SPENT: Hold(_one_after_the_other, {"cooldown": "1m", "max_switches_per_day": 1}),
}
"""By block."""

ELSEWHERE = {
    BlockCode.ASK_FIRST: "tests/e2e/scenarios/test_scenario_files.py",
    BlockCode.LESS_CAPACITY: "tests/unit/decide/test_overflow.py",
    BlockCode.TARGET_UNTESTED: "tests/unit/decide/test_blocks.py",
}
"""Blocks that need other jobs than this system has, and where they are tested."""
