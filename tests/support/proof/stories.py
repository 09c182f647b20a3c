"""What every story stands on: its house, what must hold after each step and at the end, and a way back to calm."""

import asyncio
import tempfile
from collections.abc import Coroutine, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any, TypeVar

import structlog
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, precondition, rule
from support.proof.judged_fleet import CLUSTERS, POOL, House

from monitor.decide import Situation, decide
from monitor.model.request import Verb
from monitor.model.status import Status
from monitor.model.switch import Outcome, Phase
from monitor.model.verdict import DecisionKind, Health

T = TypeVar("T")
TIMEOUT = 900.0


NOTHING: Mapping[str, Any] = {}


class Story(RuleBasedStateMachine):
    """One story. The judge speaks up by itself; ``policy`` and ``options`` are those of the house."""

    def __init__(self, policy: Mapping[str, object] = NOTHING, **options: Any) -> None:
        super().__init__()
        self.policy, self.options = policy, options
        structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(50))
        self.loop = asyncio.Runner()
        self.folder = tempfile.TemporaryDirectory()
        self.house: House | None = None

    def do(self, what: Coroutine[Any, Any, T]) -> T:
        return self.loop.run(what)

    @property
    def it(self) -> House:
        assert self.house is not None
        return self.house

    @initialize()
    def begins(self) -> None:
        self.house = House(Path(self.folder.name), dict(self.policy), **self.options)
        self.it.start("a")
        self.do(self.it.run(100))

    @rule(seconds=st.sampled_from([5, 20, 60, 200]))
    def goes_on(self, seconds: int) -> None:
        self.do(self.it.run(seconds))

    @precondition(lambda self: self.house is not None)
    @invariant()
    def the_books_are_in_order(self) -> None:
        self.do(self.it.judge.look(self.it.store))

    @precondition(lambda self: self.house is not None and self.house.leader is not None)
    @invariant()
    def the_answer_is_the_same_in_any_order(self) -> None:
        """S20, and L7: what holds a wanted switch back is told."""
        leader = self.it.leader
        if leader is None or leader.status is None:
            return
        status = leader.status
        assert answers(status, forwards=True) == answers(status, forwards=False), "S20: the order of inputs matters"
        for decision in status.decisions.values():
            explained = decision.blocks or decision.kind in {DecisionKind.SWITCH, DecisionKind.PROPOSE}
            assert explained or not decision.wanted, f"L7: {decision.sentence} is held back and nobody says why"

    # What chapters stand on.

    async def a_process_runs(self) -> None:
        """A process that died is started again, as every supervisor does; one that was frozen thaws."""
        if not self.it.processes:
            self.it.start("a")
        for process in self.it.processes.values():
            process.stopped_until = min(process.stopped_until, self.it.clock.now())

    async def calm(self) -> bool:
        """All is healed, nothing is fenced, nothing runs, and one cluster serves while the other one is ready."""
        house = self.it
        house.heal()
        house.off()
        house.fates, house.store.doomed, house.store.full = [], None, False

        async def quiet() -> bool:
            await self.a_process_runs()
            state = (await house.store.pools()).get(POOL)
            if state is None or await house.store.running() or await house.open_requests():
                return False
            for cluster in state.fenced:
                await house.ask(Verb.RESUME, f"{POOL}@{cluster}", reason="a test", force="true")
            return not state.fences and not state.overflow and not state.shed and await self.rested()

        return await house.run_until(quiet, TIMEOUT) and len(house.judge.open_clusters()) == 1

    async def rested(self) -> bool:
        """A process leads, sees well, wants nothing, and would have a target; the cool-down is over."""
        house, leader = self.it, self.it.leader
        status = leader.status if leader is not None else None
        if status is None or status.at < house.clock.now() - 60.0 or POOL not in status.pools:
            return False
        ready = [name for name in CLUSTERS if name not in status.pools[POOL].open]
        apart = max(status.fleet.pools[POOL].policy.cooldown, status.fleet.pace.region_gap)
        own = [one.created_at for one in await house.switches() if one.automatic]
        return (
            house.clock.now() >= status.assessment.quiet_until
            and status.assessment.observer.seen is Health.HEALTHY
            and status.assessment.github(status.fleet.pools[POOL].connection).seen is Health.HEALTHY
            and not status.decisions[POOL].wanted
            and all(status.assessment.readiness[f"{POOL}@{name}"].ready for name in ready)
            and house.clock.now() > max(own, default=0.0) + apart
        )

    async def begins_another(self, known: int) -> bool:
        """Whether another switch has begun."""
        await self.a_process_runs()
        return len(await self.it.switches()) > known

    async def is_over(self) -> bool:
        """Whether nothing runs, or what runs waits for a person."""
        await self.a_process_runs()
        return all(one.phase is Phase.NEEDS_HUMAN for one in await self.it.store.running())

    def serving(self) -> str:
        return min(self.it.judge.open_clusters())

    def spare(self) -> str:
        return next(name for name in CLUSTERS if name != self.serving())

    # The end.

    def teardown(self) -> None:
        """All is healed and somebody leads: everything ends, nothing is written any more, and eyes are open again."""
        try:
            if self.house is not None:
                self.do(self._ends())
        finally:
            self.loop.close()
            self.folder.cleanup()

    async def _ends(self) -> None:
        house = self.it
        house.heal()
        house.off()
        house.fates, house.under_way, house.store.doomed, house.store.full = [], [], None, False

        async def at_rest() -> bool:
            await self.a_process_runs()
            leader = house.leader
            return await self.is_over() and leader is not None and leader.status is not None and (
                leader.status.assessment.observer.seen is Health.HEALTHY
                and leader.status.assessment.quiet_until <= house.clock.now()
            )  # fmt: skip

        assert await house.run_until(at_rest, TIMEOUT), f"L2, L3, L8: {await house.store.running()} never ended"

        async def relieved() -> bool:
            leader = house.leader
            state, status = (await house.store.pools())[POOL], leader.status if leader else None
            if status is None or not (state.overflow or state.shed) or state.phase is Phase.NEEDS_HUMAN:
                return True
            relief = status.decisions[POOL].relief
            return relief is not None and bool(relief.lasting)  # such as a pause or mode observe

        assert await house.run_until(relieved, 2 * TIMEOUT), "L6: an overflow outlasts its cause"
        await house.run(30)
        landed = house.landed
        await house.run(60)
        assert house.landed == landed, "L4: it goes on writing though nothing changes"
        state = (await house.store.pools())[POOL]
        assert state.phase in {Phase.STABLE, Phase.NEEDS_HUMAN}, f"L6: it is still {state.phase}"
        assert all(one.outcome in {*Outcome, None} for one in await house.switches())
        TALLIES.append(dict(house.tally))


TALLIES: list[Mapping[str, int]] = []
"""The tally of each story that came to its end; whoever tells stories empties it before."""


def answers(status: Status, *, forwards: bool) -> object:
    """What is decided of a status, with everything that has no order in one order or the other."""

    def turned(found: Mapping[str, T]) -> dict[str, T]:
        return dict(sorted(found.items(), reverse=not forwards))

    assessment, fleet = status.assessment, status.fleet
    situation = Situation(
        pools=turned(status.pools),
        intents=status.switches,
        pauses=tuple(sorted(status.pauses, key=lambda one: one.pool, reverse=not forwards)),
        proposals=tuple(sorted(status.proposals, key=lambda one: one.id, reverse=not forwards)),
        stopped=status.stopped,
    )
    assessment = replace(
        assessment,
        verdicts=dict(sorted(assessment.verdicts.items(), key=lambda item: str(item[0]), reverse=not forwards)),
        readiness=turned(assessment.readiness),
        gates=turned(assessment.gates),
        last_job_at=turned(assessment.last_job_at),
    )
    fleet = replace(fleet, pools=turned(fleet.pools), clusters=turned(fleet.clusters))
    return dict(sorted(decide(fleet, assessment, situation, assessment.at).items()))
