"""The base of every story: its system, and the checks after each step and at the end."""

import asyncio
import tempfile
from collections.abc import Coroutine, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any, TypeVar

import structlog
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, precondition, rule
from support.proof.judged_system import CLUSTERS, POOL, JudgedSystem

from monitor.decide import Situation, decide
from monitor.model.request import Verb
from monitor.model.status import Status
from monitor.model.switch import Phase
from monitor.model.verdict import DecisionKind, Health

T = TypeVar("T")
TIMEOUT = 900.0


NOTHING: Mapping[str, Any] = {}


class Story(RuleBasedStateMachine):
    """One story, on a system with the given ``policy`` and ``options``. The judge raises when a rule is broken."""

    def __init__(self, policy: Mapping[str, object] = NOTHING, **options: Any) -> None:
        super().__init__()
        self.policy, self.options = policy, options
        structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(50))
        self.loop = asyncio.Runner()
        self.folder = tempfile.TemporaryDirectory()
        self.system: JudgedSystem | None = None

    def do(self, what: Coroutine[Any, Any, T]) -> T:
        return self.loop.run(what)

    @property
    def it(self) -> JudgedSystem:
        assert self.system is not None
        return self.system

    @initialize()
    def begins(self) -> None:
        self.system = JudgedSystem(Path(self.folder.name), dict(self.policy), **self.options)
        self.it.start("a")
        self.do(self.it.run(100))

    @rule(seconds=st.sampled_from([5, 20, 60, 200]))
    def goes_on(self, seconds: int) -> None:
        self.do(self.it.run(seconds))

    @precondition(lambda self: self.system is not None)
    @invariant()
    def the_books_are_in_order(self) -> None:
        self.do(self.it.judge.look(self.it.store))

    @precondition(lambda self: self.system is not None and self.system.leader is not None)
    @invariant()
    def the_answer_is_the_same_in_any_order(self) -> None:
        """Check S20, and L7: whatever blocks a wanted switch is reported."""
        leader = self.it.leader
        if leader is None or leader.status is None:
            return
        status = leader.status
        assert answers(status, forwards=True) == answers(status, forwards=False), "S20: the order of inputs matters"
        for decision in status.decisions.values():
            explained = decision.blocks or decision.kind in {DecisionKind.SWITCH, DecisionKind.PROPOSE}
            assert explained or not decision.wanted, f"L7: {decision.sentence} is blocked without a reason"

    # Helpers for the chapters.

    async def a_process_runs(self) -> None:
        """A process that died is started again, as every supervisor does; one that was frozen thaws."""
        if not self.it.processes:
            self.it.start("a")
        for process in self.it.processes.values():
            process.stopped_until = min(process.stopped_until, self.it.clock.now())

    async def calm(self) -> bool:
        """Clear all faults and fences, and wait until no switch runs, one cluster is active and the other is ready."""
        system = self.it
        system.heal()
        system.off()
        system.fates, system.store.doomed, system.store.full = [], None, False

        async def quiet() -> bool:
            await self.a_process_runs()
            state = (await system.store.pools()).get(POOL)
            if state is None or await system.store.running() or await system.open_requests():
                return False
            for cluster in state.fenced:
                await system.ask(Verb.RESUME, f"{POOL}@{cluster}", reason="a test", force="true")
            return not state.fences and not state.overflow and not state.shed and await self.rested()

        return await system.run_until(quiet, TIMEOUT) and len(system.judge.open_clusters()) == 1

    async def rested(self) -> bool:
        """Return whether a leader has healthy sources and a ready target, wants no switch, and is past cool-down."""
        system, leader = self.it, self.it.leader
        status = leader.status if leader is not None else None
        if status is None or status.at < system.clock.now() - 60.0 or POOL not in status.pools:
            return False
        ready = [name for name in CLUSTERS if name not in status.pools[POOL].open]
        apart = max(status.fleet.pools[POOL].policy.cooldown, status.fleet.pace.region_gap)
        own = [one.created_at for one in await system.switches() if one.automatic]
        return (
            system.clock.now() >= status.assessment.quiet_until
            and status.assessment.observer.seen is Health.HEALTHY
            and status.assessment.github(status.fleet.pools[POOL].connection).seen is Health.HEALTHY
            and not status.decisions[POOL].wanted
            and all(status.assessment.readiness[f"{POOL}@{name}"].ready for name in ready)
            and system.clock.now() > max(own, default=0.0) + apart
        )

    async def begins_another(self, known: int) -> bool:
        """Whether another switch has begun."""
        await self.a_process_runs()
        return len(await self.it.switches()) > known

    async def is_over(self) -> bool:
        """Return whether no switch is running, other than those that need an operator."""
        await self.a_process_runs()
        return all(one.phase is Phase.NEEDS_HUMAN for one in await self.it.store.running())

    def serving(self) -> str:
        return min(self.it.judge.open_clusters())

    def spare(self) -> str:
        return next(name for name in CLUSTERS if name != self.serving())

    # The end.

    def teardown(self) -> None:
        """Clear all faults, and check that every switch ends, writes stop, and the daemon observes again."""
        try:
            if self.system is not None:
                self.do(self._ends())
        finally:
            self.loop.close()
            self.folder.cleanup()

    async def _ends(self) -> None:
        system = self.it
        system.heal()
        system.off()
        system.fates, system.under_way, system.store.doomed, system.store.full = [], [], None, False

        async def at_rest() -> bool:
            await self.a_process_runs()
            leader = system.leader
            return await self.is_over() and leader is not None and leader.status is not None and (
                leader.status.assessment.observer.seen is Health.HEALTHY
                and leader.status.assessment.quiet_until <= system.clock.now()
            )  # fmt: skip

        assert await system.run_until(at_rest, TIMEOUT), f"L2, L3, L8: {await system.store.running()} never ended"

        async def relieved() -> bool:
            leader = system.leader
            state, status = (await system.store.pools())[POOL], leader.status if leader else None
            if status is None or not (state.overflow or state.shed) or state.phase is Phase.NEEDS_HUMAN:
                return True
            relief = status.decisions[POOL].relief
            return relief is not None and bool(relief.lasting)  # such as a pause or mode observe

        assert await system.run_until(relieved, 2 * TIMEOUT), "L6: an overflow outlasts its cause"
        await system.run(30)
        landed = system.landed
        await system.run(60)
        assert system.landed == landed, "L4: it goes on writing though nothing changes"
        state = (await system.store.pools())[POOL]
        assert state.phase in {Phase.STABLE, Phase.NEEDS_HUMAN}, f"L6: it is still {state.phase}"
        TALLIES.append(dict(system.tally))


TALLIES: list[Mapping[str, int]] = []
"""The tally of each finished story. The caller clears it before running stories."""


def answers(status: Status, *, forwards: bool) -> object:
    """Return the decisions for a status, with all unordered inputs sorted forwards or backwards."""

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
