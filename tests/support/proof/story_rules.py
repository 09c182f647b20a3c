"""The kinds of stories: process faults, other faults, automatic switches, operators' requests, and blocked switches.

A chapter is a rule that can wait: it sets up a situation, lets time pass until the expected event has happened,
and continues from there, whatever the random steps have done before.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from hypothesis import strategies as st
from hypothesis.stateful import initialize, rule
from support.proof.beginnings import FAILURES
from support.proof.holds import HOLDS
from support.proof.judged_system import CLUSTERS, POOL, RequestOutcome
from support.proof.stories import TIMEOUT, Story

from monitor.metrics import render
from monitor.model.fleet import Mode
from monitor.model.request import RequestState, Verb
from monitor.model.switch import Intent, Outcome, Phase
from monitor.model.verdict import BlockCode, Severity
from monitor.onboard.check.time_to_switch import terms

CLUSTER = st.sampled_from(CLUSTERS)
PROCESS = st.sampled_from(["a", "b"])
LATE = st.sampled_from([2.0, 9.0, 25.0])
FATES = st.lists(
    st.tuples(st.sampled_from([fate for fate in RequestOutcome if fate is not RequestOutcome.REFUSED]), LATE),
    max_size=2,
)
DOOM = st.sampled_from([None, None, Phase.OPENING, Phase.SHUTTING, Phase.VERIFYING])
LOAD: Mapping[str, Mapping[str, Any]] = {"nodes_full": {"runners": 1}}
"""Faults that make a member slow without stopping it, with their arguments."""


class Processes(Story):
    """Processes are killed, frozen, started, and suspended for hours."""

    @rule(name=PROCESS)
    def is_killed(self, name: str) -> None:
        self.do(self.it.kill(name))

    @rule(name=PROCESS)
    def starts(self, name: str) -> None:
        if name not in self.it.processes:
            self.it.start(name)

    @rule(name=PROCESS, seconds=st.sampled_from([15.0, 65.0, 200.0]))
    def is_frozen(self, name: str, seconds: float) -> None:
        if name in self.it.processes:
            self.it.stop(name, seconds)

    @rule(seconds=st.sampled_from([-3600.0, 90.0]))
    def clock_jumps(self, seconds: float) -> None:
        self.it.jump(seconds)
        self.do(self.it.run(5))

    @rule()
    def hours_pass(self) -> None:
        """Advance time without polls, as on a suspended machine."""
        self.it.clock.advance(7200)

    @rule(mode=st.sampled_from(["auto", "auto", "propose", "observe"]))
    def is_reloaded(self, mode: str) -> None:
        before, begun = self.do(self.it.store.pools()), self.do(self.it.switches())
        self.it.reload(mode=mode)
        assert self.do(self.it.store.pools()) == before, "S22: a reload changed what is desired"
        self.do(self.it.run(5))
        assert len(self.do(self.it.switches())) == len(begun), "S22: a reload began a switch"
        self.it.tally["reloaded"] += 1


AT_GITHUB: dict[str, dict[str, Any]] = {
    "github_errors": {},
    "github_slow": {"seconds": 12},
    "github_rate_limited": {},
    "github_unreachable": {},
    "status_incident": {},
    "conflict_everywhere": {},
}


class RandomFaults(Story):
    """Faults of clusters, GitHub and requests, and manual changes."""

    @rule(kind=st.sampled_from(sorted(FAILURES | {"api_unreachable"})), cluster=CLUSTER)
    def fails(self, kind: str, cluster: str) -> None:
        self.it.fault(kind, cluster)

    @rule(kind=st.sampled_from(sorted(AT_GITHUB)))
    def github_fails(self, kind: str) -> None:
        self.it.fault(kind, **AT_GITHUB[kind])

    @rule()
    def all_is_healed(self) -> None:
        self.it.heal()

    @rule(fate=st.sampled_from(list(RequestOutcome)), late=LATE)
    def next_request(self, fate: RequestOutcome, late: float) -> None:
        self.it.fates = [*self.it.fates[-2:], (fate, late)]

    @rule(cluster=CLUSTER)
    def administrator_edits(self, cluster: str) -> None:
        self.it.edit(cluster)

    @rule(cluster=CLUSTER)
    def terraform_reverts(self, cluster: str) -> None:
        self.it.revert(cluster)

    @rule(on=st.booleans())
    def kill_switch(self, on: bool) -> None:
        self.it.off("ann: hands off" if on else "")


class Failovers(Story):
    """The main story: the active member becomes unhealthy, and the pool fails over."""

    @rule(kind=st.sampled_from(sorted(FAILURES)), fates=FATES, doom=DOOM)
    def what_serves_is_left(self, kind: str, fates: list[tuple[RequestOutcome, float]], doom: Phase | None) -> None:
        self.do(self.leave(kind, fates, doom))

    @rule(kind=st.sampled_from(sorted(FAILURES)))
    def what_serves_is_left_in_time(self, kind: str) -> None:
        self.do(self.leave(kind, [], None))

    @rule(late=LATE)
    def the_target_is_refused(self, late: float) -> None:
        """GitHub refuses the first request, so the switch rolls back."""
        self.do(self.leave("region_dark", [(RequestOutcome.REFUSED, late)], Phase.ROLLING_BACK))

    @rule(late=LATE)
    def the_source_is_refused(self, late: float) -> None:
        """GitHub refuses the second request, so the switch needs an operator until the request succeeds."""
        self.do(
            self.leave(
                "region_dark", [(RequestOutcome.DELIVERED, late), (RequestOutcome.REFUSED, late)], Phase.NEEDS_HUMAN
            )
        )

    @rule(seconds=st.sampled_from([10.0, 40.0]))
    def a_fault_is_over_soon(self, seconds: float) -> None:
        """L5: a fault shorter than the confirmation time causes no switch."""

        async def scenario() -> None:
            if not await self.calm():
                return
            known = len(await self.it.switches())
            self.it.fault("region_dark", self.serving())
            await self.it.run(seconds)
            self.it.heal()
            await self.it.run(150)
            assert len(await self.it.switches()) == known, "L5: a fault that was over soon moved something"
            self.it.tally["a fault was over soon"] += 1

        self.do(scenario())

    async def leave(self, kind: str, fates: Sequence[tuple[RequestOutcome, float]], doom: Phase | None) -> None:
        system = self.it
        if not await self.calm():
            return
        known, source, target = len(await system.switches()), self.serving(), self.spare()
        leader = system.leader
        free = await self.acts_by_itself()
        system.fates, system.store.doomed = list(fates), doom
        system.fault(kind, source)
        fleet = system.judge.fleet
        bound = sum(term.worst for term in terms(fleet.pools[POOL], fleet.timing, fleet.thresholds))
        begun = await system.run_until(lambda: self.begins_another(known), bound)
        # A new leader or a newly started process observes first, and an operator may have blocked the switch.
        led = leader is not None and leader is system.leader
        undisturbed = led and free and not fates and doom is None
        if not begun and target in system.judge.open_clusters() and self.no_job_waits_unnoticed(source):
            # The overflow gets every new job, so a second source may never show that the first region has failed.
            system.tally["served by an overflow alone"] += 1
            system.store.doomed = None
            return
        if undisturbed:
            assert begun, f"L1: {source} has {kind}, {target} is ready, and {bound:.0f}s later nothing has begun"
        await system.run_until(self.is_over, TIMEOUT)
        system.store.doomed = None
        if undisturbed:
            assert system.judge.open_clusters() == {target}, "L1: the switch did not bring the jobs over"
            system.tally["left in time"] += 1

    def no_job_waits_unnoticed(self, cluster: str) -> bool:
        """Return whether no job is stuck in the cluster, or a finding about the cluster pages."""
        status = self.it.leader.status if self.it.leader else None
        findings = status.assessment.cluster(cluster).findings if status else ()
        return cluster not in self.it.judge.waited() or any(one.severity is Severity.PAGE for one in findings)

    async def acts_by_itself(self) -> bool:
        """Return whether automatic switches are allowed: a story may have reloaded another mode, or paused the pool."""
        mode, now = self.it.judge.fleet.pools[POOL].policy.mode, self.it.clock.now()
        return mode is Mode.AUTO and all(pause.until <= now for pause in await self.it.store.pauses())


class FailoverWithFaults(Failovers):
    """A failover with the given request faults, and a crash in the given phase."""

    def __init__(self, policy: Mapping[str, object], fates: Sequence[RequestOutcome], doom: Phase | None) -> None:
        super().__init__(policy)
        self.fates, self.doom = [(fate, 25.0) for fate in fates], doom

    @initialize()
    def begins(self) -> None:
        super().begins()
        self.do(self.leave("region_dark", self.fates, self.doom))


class TargetClosedMidSwitch(Story):
    """A failover during which a user closes the target again before the source is closed."""

    @initialize()
    def begins(self) -> None:
        super().begins()
        self.do(self.left())

    async def left(self) -> None:
        system = self.it
        assert await self.calm()
        source, target = self.serving(), self.spare()
        system.fault("region_dark", source)
        assert await system.shut_on_the_way(target, TIMEOUT)
        await system.run_until(self.is_over, TIMEOUT)
        assert system.judge.open_clusters() == {target}, "L1: a gate that was closed during the switch was not reopened"


class Overflowing(Failovers):
    """The active member fails or is overloaded for a while, and the standby opens next to it."""

    def __init__(self, policy: Mapping[str, object], cause: str = "", doom: Phase | None = None, **system: Any) -> None:
        super().__init__(policy, **system)
        self.cause, self.doom = cause, doom

    @initialize()
    def begins(self) -> None:
        super().begins()
        if self.cause:
            self.do(self.overflows(self.cause, [], self.doom))

    @rule(cause=st.sampled_from(sorted(FAILURES)), fates=FATES, doom=DOOM)
    def the_standby_opens(self, cause: str, fates: list[tuple[RequestOutcome, float]], doom: Phase | None) -> None:
        self.do(self.overflows(cause, fates, doom))

    async def overflows(self, cause: str, fates: Sequence[tuple[RequestOutcome, float]], doom: Phase | None) -> None:
        """Start a fault, and end it once the standby is open or, under load, the active member is shed."""
        system = self.it
        if not await self.calm():
            return
        active, standby = self.serving(), self.spare()
        system.fates, system.store.doomed = list(fates), doom
        system.fault(cause, active, **LOAD.get(cause, {}))

        async def relieved() -> bool:
            await self.a_process_runs()
            opened = system.judge.open_clusters()
            return opened == {standby} if cause in LOAD else standby in opened

        await system.run_until(relieved, TIMEOUT)
        await self.calm()


class OperatorRequests(Story):
    """Operators' requests with every verb, and faults during their switches."""

    @rule(verb=st.sampled_from([Verb.SWITCHOVER, Verb.FAILOVER, Verb.DRILL]), fates=FATES, doom=DOOM)
    def a_person_moves_it(self, verb: Verb, fates: list[tuple[RequestOutcome, float]], doom: Phase | None) -> None:
        self.do(self.moved(verb, fates, doom))

    @rule(first=st.sampled_from([Verb.SWITCHOVER, Verb.FAILOVER]), fates=FATES, doom=DOOM)
    def and_takes_it_back(self, first: Verb, fates: list[tuple[RequestOutcome, float]], doom: Phase | None) -> None:
        self.do(self.taken_back(first, fates, doom))

    @rule(doom=st.sampled_from([None, Phase.ROLLING_BACK]), seconds=st.sampled_from([5.0, 20.0, 60.0]))
    def and_changes_their_mind(self, doom: Phase | None, seconds: float) -> None:
        """Undo a switchover while it is running."""

        async def scenario() -> None:
            if not await self.calm():
                return
            known = len(await self.it.switches())
            await self.it.ask(Verb.SWITCHOVER, to=self.spare(), reason="a test")
            await self.it.run(seconds)
            switches = await self.it.switches()
            self.it.store.doomed = doom
            if len(switches) > known and switches[-1].running:
                await self.answered(Verb.UNDO, switches[-1].id)

        self.do(scenario())

    @rule(fates=FATES, doom=DOOM)
    def drains_and_resumes_the_standby(self, fates: list[tuple[RequestOutcome, float]], doom: Phase | None) -> None:
        """Drain the standby, and resume it."""

        async def scenario() -> None:
            if not await self.calm():
                return
            cluster = self.spare()
            self.it.fates, self.it.store.doomed = list(fates), doom
            await self.answered(Verb.DRAIN, f"{POOL}@{cluster}", reason="a test")
            await self.answered(Verb.RESUME, f"{POOL}@{cluster}")

        self.do(scenario())

    @rule(doom=DOOM)
    def drains_the_last_gate(self, doom: Phase | None) -> None:
        """Drain with force, so that S4 does not apply, and then restore the previous state."""

        self.do(self.drained(doom))

    @rule(fates=FATES, doom=DOOM)
    def opens_an_overflow_and_ends_it(self, fates: list[tuple[RequestOutcome, float]], doom: Phase | None) -> None:
        self.do(self.overflowed(fates, doom))

    @rule(cluster=CLUSTER)
    def drains_any(self, cluster: str) -> None:
        self.do(self.answered(Verb.DRAIN, f"{POOL}@{cluster}", reason="a test"))

    @rule(verb=st.sampled_from([Verb.SWITCHOVER, Verb.FAILOVER]), cluster=CLUSTER)
    def rehearses(self, verb: Verb, cluster: str) -> None:
        """S19: a dry run begins nothing and sends nothing."""
        landed = self.it.landed
        running = self.do(self.it.store.running())
        name = self.do(self.it.ask(verb, to=cluster, dry_run=True))
        self.do(self.it.run(10))
        assert all(one.request != name for one in self.do(self.it.switches())), "S19: a dry run began a switch"
        assert running or self.it.landed == landed or self.do(self.it.store.running()), "S19: a dry run sent something"
        self.it.tally["rehearsed"] += 1

    @rule(verb=st.sampled_from([Verb.PAUSE, Verb.UNPAUSE]))
    def asks_to_pause(self, verb: Verb) -> None:
        self.do(self.it.ask(verb, until=str(self.it.clock.now() + 600), reason="a test"))
        self.do(self.it.run(5))

    async def taken_back(self, first: Verb, fates: Sequence[tuple[RequestOutcome, float]], doom: Phase | None) -> None:
        done = await self.moved(first, [], None)
        if done is None:
            return
        verb = Verb.FAILBACK if first is Verb.FAILOVER else Verb.UNDO
        if verb is Verb.FAILBACK:
            await self.it.ask(Verb.RESUME, f"{POOL}@{done.source[0]}", reason="a test", force="true")
            await self.it.run(10)
        self.it.fates, self.it.store.doomed = list(fates), doom
        await self.answered(verb, done.id)

    async def overflowed(self, fates: Sequence[tuple[RequestOutcome, float]], doom: Phase | None) -> None:
        if not await self.calm():
            return
        for verb in (Verb.OVERFLOW, Verb.OVERFLOW_END):
            self.it.fates, self.it.store.doomed = list(fates), doom
            await self.answered(verb, POOL, until=str(self.it.clock.now() + 60))

    async def drained(self, doom: Phase | None) -> None:
        if not await self.calm():
            return
        member = f"{POOL}@{self.serving()}"
        self.it.judge.forced, self.it.store.doomed = True, doom
        await self.answered(Verb.DRAIN, member, reason="a test", force="true")
        await self.answered(Verb.RESUME, member, reason="a test", force="true")
        self.it.judge.forced = bool(await self.it.store.running())

    async def moved(
        self, verb: Verb, fates: Sequence[tuple[RequestOutcome, float]], doom: Phase | None
    ) -> Intent | None:
        """Request a switch, and return it once it has ended; None if it did not get that far."""
        if not await self.calm():
            return None
        known = len(await self.it.switches())
        self.it.fates, self.it.store.doomed = list(fates), doom
        await self.answered(verb, POOL, to=self.spare(), reason="a test")
        switches: tuple[Intent, ...] = await self.it.switches()
        mine = switches[known:]
        return mine[0] if mine and mine[0].outcome in {Outcome.DONE, Outcome.INCOMPLETE} else None

    async def answered(self, verb: Verb, target: str, **arguments: str) -> None:
        """Submit a request, and wait for its final answer."""
        name = await self.it.ask(verb, target, dry_run=False, **arguments)

        async def scenario() -> bool:
            await self.a_process_runs()
            found = await self.it.answered(name)
            return found.state in {RequestState.DONE, RequestState.REFUSED}

        await self.it.run_until(scenario, TIMEOUT)
        self.it.store.doomed = None
        found = await self.it.answered(name)
        self.it.tally[f"asked: {verb} {found.code or 'no answer'}"] += 1


class Asked(OperatorRequests):
    """An operator sends one kind of request, without any faults."""

    def __init__(self, verb: Verb) -> None:
        super().__init__()
        self.verb = verb

    @initialize()
    def begins(self) -> None:
        super().begins()
        match self.verb:
            case Verb.UNDO:
                self.do(self.taken_back(Verb.SWITCHOVER, [], None))
            case Verb.FAILBACK:
                self.do(self.taken_back(Verb.FAILOVER, [], None))
            case Verb.DRAIN:
                self.do(self.drained(None))
            case Verb.OVERFLOW:
                self.do(self.overflowed([], None))
            case verb:
                self.do(self.moved(verb, [], None))


class BlockedSwitch(Processes):
    """One block prevents a wanted switch, whatever happens to the processes, and the daemon reports the block."""

    def __init__(self, code: BlockCode) -> None:
        super().__init__(HOLDS[code].policy, **HOLDS[code].system)
        self.code = code

    @initialize()
    def begins(self) -> None:
        super().begins()
        self.do(self.is_held())

    async def is_held(self) -> None:
        counted = f"held back by {self.code}"

        async def seen() -> bool:
            return bool(self.it.tally[counted])

        await self.it.run(30)
        await HOLDS[self.code].bring(self.it)
        assert await self.it.run_until(seen, TIMEOUT), f"{self.code} was never told: {self.it.tally}"
        leader = self.it.leader
        assert leader is not None
        assert leader.status is not None
        assert f'code="{self.code}"' in render(leader.status).text.decode(), "L7: no metric reports it"


class AutoFailback(Story):
    """The daemon fails back automatically once the failed member has been healthy for long enough."""

    @initialize()
    def begins(self) -> None:
        super().begins()
        self.do(self.there_and_back("region_dark", None))

    @rule(kind=st.sampled_from(sorted(FAILURES)), doom=DOOM)
    def it_is_left_and_gone_back_to(self, kind: str, doom: Phase | None) -> None:
        self.do(self.there_and_back(kind, doom))

    async def there_and_back(self, kind: str, doom: Phase | None) -> None:
        system = self.it
        if not await self.calm():
            return
        known, source = len(await system.switches()), self.serving()
        system.fault(kind, source)
        await system.run_until(lambda: self.begins_another(known), TIMEOUT)
        await system.run_until(self.is_over, TIMEOUT)
        system.heal()
        system.store.doomed = doom
        await system.run_until(lambda: self.begins_another(known + 1), 2 * TIMEOUT)
        await system.run_until(self.is_over, TIMEOUT)
