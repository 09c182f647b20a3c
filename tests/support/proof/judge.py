"""The outside judge: checks GitHub's applied requests and the stored records against the rules of a safe switch.

It is independent of the daemon. It reads GitHub's gates, the store's records and the list of injected faults,
and never queries the daemon, whose own view proves nothing. Each rule has its name from
``rules.py``; a rule that is broken raises ``RuleViolation`` with that name.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from support.proof.beginnings import InjectedFault, RuleViolation, SwitchStart, judge_beginning
from support.proof.gate_views import GateView, GroupView

from monitor.model.fleet import Failback, Fleet, GateRef, Mode
from monitor.model.ports import Store
from monitor.model.request import Request, RequestState, Verb
from monitor.model.switch import Course, Fence, HistoryEntry, Intent, Outcome, Phase, PoolState, StepAction, SwitchKind
from monitor.model.verdict import BlockCode
from monitor.sim.build import CANARY
from monitor.sim.world import World

LATE = 900.0
"""Seconds after a switch in which a gate that a late request has closed may be opened again."""

EVIDENCE = frozenset(
    {BlockCode.NOT_CONFIRMED, BlockCode.ONE_PATH_ONLY, BlockCode.NO_USER_IMPACT, BlockCode.COOL_DOWN,
     BlockCode.BUDGET_SPENT, BlockCode.QUIET_START, BlockCode.OBSERVER_BLIND, BlockCode.GITHUB_UNWELL,
     BlockCode.CORRELATED, BlockCode.OTHER_REGION, BlockCode.MANY_AT_ONCE, BlockCode.PAUSED, BlockCode.DENIED}
)  # fmt: skip
"""Blocks that apply to the automation, but never to an operator."""


def _modes(switch: Intent) -> tuple[Mode, ...]:
    """Return the modes that allow an automatic switch. What an operator has approved ends without asking again."""
    ends = switch.kind in {SwitchKind.OVERFLOW_END, SwitchKind.SHED_END}
    return (Mode.AUTO, Mode.PROPOSE) if ends else (Mode.AUTO,)


@dataclass
class Sender:
    """One process, seen from outside: when it started, and since when it has led without a break."""

    name: str
    since: float
    led_since: float | None = None


@dataclass
class LeaseRecord:
    """The leader according to the shared record, regardless of what any process assumes."""

    holder: str = ""
    until: float = float("-inf")


@dataclass(frozen=True)
class Sent:
    """A request at the moment it left. ``intent`` is None for a gate that is kept as desired between switches."""

    at: float
    pool: str
    clusters: tuple[str, ...]
    epoch: int
    intent: Intent | None


@dataclass
class Judge:
    """Checks every request and stored record, and changes nothing.

    Attributes:
        pool: the pool whose gates are looked at.
        troubles: every fault of the test, oldest first.
        jumps: when a wall clock jumped.
        switched_off: since when the kill switch is on; None when it is off.
        forced: an operator has allowed a pool to be left without an open gate.
        by_hand: an operator has restored the gates after a switch was interrupted, which may end it.
        reached: scale sets by name that users' jobs reached before the newest request.
        spoilt: a request landed later than any timeout allows, so S4, S8 and S23 are no longer checked.
        tally: how often each rule was really exercised, and what was seen.
    """

    world: World
    fleet: Fleet
    ledger: LeaseRecord
    gate_view: GateView
    pool: str
    senders: dict[str, Sender] = field(default_factory=dict)
    troubles: list[InjectedFault] = field(default_factory=list)
    jumps: list[float] = field(default_factory=list)
    switched_off: float | None = None
    forced: bool = False
    by_hand: bool = False
    reached: frozenset[str] = frozenset()
    spoilt: bool = False
    history: tuple[HistoryEntry, ...] = ()
    newest: dict[str, int] = field(default_factory=dict)
    sent: list[Sent] = field(default_factory=list)
    tally: Counter[str] = field(default_factory=Counter)

    @property
    def now(self) -> float:
        return self.world.now

    @property
    def clusters(self) -> frozenset[str]:
        return frozenset(member.cluster for member in self.fleet.pools[self.pool].members)

    def open_clusters(self) -> set[str]:
        """Return the clusters that the pool's jobs can reach, according to GitHub."""
        return self.gate_view.open()

    def gate(self, cluster: str) -> GateRef:
        """Return the pool's gate in a cluster."""
        return self.fleet.pools[self.pool].member(cluster).gate

    # What is sent.

    async def sends(self, name: str, clusters: tuple[str, ...], body: object, store: Store) -> Sent:
        """Judge a request to the gates of ``clusters`` that is about to leave a process."""
        self.reached = self._reached()
        self._leads_with_margin(name)
        if self.switched_off is not None:
            raise RuleViolation("S16", "a request was sent while the kill switch was on")
        pools, running = await store.pools(), await store.running()
        intent = next((one for one in running if self._touches(one, clusters)), None)
        if intent is not None:
            await self._of_switch(name, intent, clusters, pools, store)
            self._widens_nothing(clusters, body, intent)
            sent = Sent(self.now, intent.pools[0], clusters, intent.epochs[intent.pools[0]], intent)
        else:
            sent = await self._of_fence(name, clusters, body, pools, store)
        self.sent.append(sent)
        return sent

    def _touches(self, intent: Intent, clusters: Iterable[str]) -> bool:
        gates = {step.gate for step in intent.steps if step.action is not StepAction.VERIFY}
        return any(self.gate(cluster) in gates for cluster in clusters)

    def _leads_with_margin(self, name: str) -> None:
        left = self.ledger.until - self.now
        if self.ledger.holder != name or left < self.fleet.timing.request_timeout:
            raise RuleViolation("S7", f"{name} sent with {left:.0f}s of {self.ledger.holder or 'nobody'}'s lease left")

    async def _of_switch(
        self, name: str, intent: Intent, clusters: Iterable[str], states: Mapping[str, PoolState], store: Store
    ) -> None:
        for pool, epoch in intent.epochs.items():
            if states[pool].epoch != epoch:
                raise RuleViolation("S3", f"a write of epoch {epoch} was sent at epoch {states[pool].epoch}")
        if not {self.gate(cluster) for cluster in clusters} & {image.gate for image in intent.before}:
            raise RuleViolation("S3", f"{clusters} was written without a copy of its gate")
        if intent.automatic:
            # Fence first: once the source is closed, neither a pause nor a mode may keep the target closed too.
            owes = intent.phase is Phase.OPENING and not self.open_clusters()
            await self._may_act_by_itself(name, intent.pools, store, owes=owes, modes=_modes(intent))

    async def _may_act_by_itself(
        self,
        name: str,
        pools: Iterable[str],
        store: Store,
        *,
        owes: bool = False,
        modes: Collection[Mode] = (Mode.AUTO,),
    ) -> None:
        sender = self.senders[name]
        quiet = max(sender.since, sender.led_since or sender.since) + self.fleet.timing.quiet_start
        if self.now < quiet:
            raise RuleViolation("S9", f"{name} wrote by itself {quiet - self.now:.0f}s before its quiet start was over")
        if owes:
            return
        for pool in pools:
            if self.fleet.pools[pool].policy.mode not in modes:
                raise RuleViolation("S16", f"a write of its own in mode {self.fleet.pools[pool].policy.mode}")
        for pause in await store.pauses():
            if pause.until > self.now and pause.pool in {"", *pools}:
                raise RuleViolation("S16", f"a write of its own while paused by {pause.owner}")

    def _widens_nothing(self, clusters: Iterable[str], body: object, intent: Intent) -> None:
        """Check that a request adds only the switch's or earlier repositories, and removes only the switch's."""
        if (
            not isinstance(self.gate_view, GroupView)
            or not isinstance(body, dict)
            or "selected_repository_ids" not in body
        ):
            return
        wanted = frozenset(body["selected_repository_ids"])
        carried = {one.id for one in intent.access.repositories}
        for group in map(self.gate_view.group, clusters):
            before = {one.id for image in intent.before if image.gate.group == group.name for one in image.repositories}
            added, dropped = wanted - group.repositories, group.repositories - wanted
            if not added <= carried | before:
                raise RuleViolation("S5", f"{group.name} admits {sorted(added - carried - before)} without a request")
            if not dropped <= carried:
                raise RuleViolation(
                    "S5", f"{group.name} drops {sorted(dropped - carried)}, who are none of its business"
                )

    async def _of_fence(
        self, name: str, clusters: tuple[str, ...], body: object, states: Mapping[str, PoolState], store: Store
    ) -> Sent:
        for state in states.values():
            fence = next(filter(None, map(state.fence, clusters)), None)
            origin = await store.intent(fence.intent) if fence is not None else None
            if origin is None:
                continue
            await self._may_act_by_itself(name, (state.pool,), store)
            self._widens_nothing(clusters, body, origin)
            self.tally["a fence was put back"] += 1
            return Sent(self.now, state.pool, clusters, state.epoch, None)
        for state in states.values():
            origin = await self._unanswered(clusters, state, store)
            if origin is None or not {*clusters} & {*state.open}:
                continue
            await self._may_act_by_itself(name, (state.pool,), store)
            self._widens_nothing(clusters, body, origin)
            self.tally["a late shut was put right"] += 1
            return Sent(self.now, state.pool, clusters, state.epoch, None)
        raise RuleViolation("S3", f"{clusters} was written with no switch and no fence behind it")

    async def _unanswered(self, clusters: Iterable[str], state: PoolState, store: Store) -> Intent | None:
        """Return the pool's newest switch if a switch or fence recently left a request to these gates unanswered."""
        mine = [one for one in await store.intents(since=0.0) if state.pool in one.pools and not one.running]
        gates = {gate for one in mine if self.now < (one.finished_at or 0.0) + LATE for gate in one.unanswered}
        gates |= {one.gate for one in state.unanswered if self.now < one.at + LATE}
        return mine[-1] if any(self.gate(cluster) in gates for cluster in clusters) else None

    # What lands.

    def lands(self, sent: Sent, before: set[str]) -> None:
        """Judge GitHub as it is after a request of ours; ``before`` were the open clusters before it."""
        late = self.now - sent.at > self.fleet.timing.request_timeout
        self.spoilt = self.spoilt or late
        self.tally["a request landed late" if late else "a request landed"] += 1
        if self.spoilt:
            return
        if sent.epoch < self.newest.get(sent.pool, 0):
            raise RuleViolation("S8", f"epoch {sent.epoch} landed after epoch {self.newest[sent.pool]}")
        self.newest[sent.pool] = sent.epoch
        gap = sent.intent is not None and sent.intent.course is Course.FENCE_FIRST
        if before and not self.open_clusters() and not gap and not self.forced:
            raise RuleViolation("S4", f"nothing is open after the write to {sent.clusters}")
        if not gap:
            self._cuts_off_no_pool(sent)

    def _reached(self) -> frozenset[str]:
        """Names of all scale sets, of any pool or none, that run jobs and that a group lets jobs of users reach."""
        github = self.world.github
        users = [one for one in github.repositories.values() if one.name != CANARY]
        run = {job.label for job in github.jobs.all() if job.started_at is not None}
        served = (one.name for one in github.scale_sets.values() if any(map(github.group_of(one).serves, users)))
        return run.intersection(served)

    def _cuts_off_no_pool(self, sent: Sent) -> None:
        """Check that every scale set that ran jobs keeps an open gate, unless a warning to an operator named it."""
        warnings = " ".join(sent.intent.overrides) if sent.intent is not None and not sent.intent.automatic else ""
        own = {member.scale_set for member in self.fleet.pools[self.pool].members}
        for name in self.reached - self._reached() - own:
            if f"{name}@" not in warnings:
                raise RuleViolation("S23", f"{name} ran jobs, and gets none after the write to {sent.clusters}")
            self.tally["cut off with an operator's word"] += 1

    # What is stored.

    def pool_written(self, old: PoolState | None, new: PoolState, cause: Intent | None) -> None:
        """Judge a change of what is desired; ``cause`` is the switch that made it, None for a fence that is lifted."""
        if old is None:
            return
        if not old.epoch <= new.epoch <= old.epoch + 1:
            raise RuleViolation("S2", f"epoch {old.epoch} became {new.epoch}")
        if (old.open, old.fenced) != (new.open, new.fenced) and new.epoch == old.epoch:
            raise RuleViolation("S1", f"{old.open} became {new.open} within epoch {old.epoch}")
        if cause is not None and cause.kind.routine and cause.outcome is not Outcome.ABANDONED:
            roles = [({*one.open, *one.shed} - {*one.overflow}, _fenced(one)) for one in (old, new)]
            if roles[0] != roles[1]:
                raise RuleViolation(
                    "S24", f"{cause.kind} changed the active and fenced clusters from {roles[0]} to {roles[1]}"
                )
        for fence in (*old.fences, *old.suspended):
            if fence.cluster not in _fenced(new):
                self._may_lift(fence, new.pool, cause)

    def _may_lift(self, fence: Fence, pool: str, cause: Intent | None) -> None:
        """Check that a fence is lifted only by an operator, the policy, or the rollback of the switch that set it.

        The daemon's own fence also ends when another failover makes the member the active one.
        """
        self.tally["a fence ended"] += 1
        if cause is None or not cause.automatic or cause.id == fence.intent:
            return
        by_policy = fence.kind is SwitchKind.FAILOVER and self.fleet.pools[pool].policy.failback is Failback.AUTO
        promoted = cause.kind is SwitchKind.FAILOVER and fence.kind is SwitchKind.FAILOVER and fence.by == cause.by
        if not by_policy and not promoted:
            raise RuleViolation("S21", f"{cause.kind} {cause.id} lifted the fence of {fence.cluster} by itself")

    def begun(self, intent: Intent, running: Sequence[Intent], recent: Sequence[Intent], state: PoolState) -> None:
        """Judge the beginning of a switch."""
        self.tally[f"{'automatic' if intent.automatic else 'by hand'}: {intent.kind}"] += 1
        for other in running:
            if {*other.pools} & {*intent.pools}:
                rule = "S17" if intent.automatic and not other.automatic else "S6"
                raise RuleViolation(rule, f"{intent.id} began while {other.id} ran")
        if not intent.automatic or intent.kind is SwitchKind.DRILL:
            return
        policy = self.fleet.pools[intent.pools[0]].policy
        if policy.mode not in _modes(intent):
            raise RuleViolation("S16", f"began by itself in mode {policy.mode}")
        if self.switched_off is not None and self.switched_off < self.now:
            raise RuleViolation("S16", "began by itself under the kill switch")
        judge_beginning(
            SwitchStart(intent, state, running, recent, self.fleet, self.clusters, self.troubles, self.jumps, self.now,
                      self.waited())
        )  # fmt: skip

    def waited(self) -> dict[str, float]:
        """Return since when each cluster has had assigned jobs and started none; see ``Beginning.waited``."""
        found: dict[str, float] = {}
        jobs = self.world.github.jobs.all()
        for member in self.fleet.pools[self.pool].members:
            here = [job for job in jobs if job.cluster == member.cluster and job.label == member.scale_set]
            waiting = [job.assigned_at for job in here if job.started_at is None and job.completed_at is None]
            if waiting:
                started = max((job.started_at for job in here if job.started_at is not None), default=0.0)
                found[member.cluster] = max(started, min(at or self.now for at in waiting))
        return found

    def ended(self, intent: Intent) -> None:
        """Take note of the end of a switch."""
        self.tally[f"ended {intent.outcome}"] += 1
        if intent.outcome is Outcome.ABANDONED and not intent.automatic and not self.by_hand:
            raise RuleViolation("S17", f"{intent.id} of {intent.by} was abandoned: {intent.note}")

    def answered(self, request: Request) -> None:
        """Judge the answer to an operator's request."""
        if request.state is not RequestState.REFUSED:
            return
        self.tally[f"refused to a person: {request.code}"] += 1
        if request.code in EVIDENCE and request.verb is not Verb.APPROVE:
            raise RuleViolation("S17", f"{request.verb} of a person was refused with {request.code}")

    async def look(self, store: Store) -> None:
        """Check the invariants that must hold between cycles."""
        pools, running = await store.pools(), await store.running()
        for pool in pools:
            mine = [one for one in running if pool in one.pools]
            if len(mine) > 1:
                raise RuleViolation("S6", f"{len(mine)} switches of {pool} run")
        history = tuple(reversed(await store.history(limit=10_000)))
        if history[: len(self.history)] != self.history:
            raise RuleViolation("S18", "history was changed")
        if history == self.history:
            return
        self.history = history
        ended = [entry.intent for entry in history if entry.intent]
        if len(ended) != len({*ended}):
            raise RuleViolation("S18", "a switch has two ends in history")
        intents = {one.id: one for one in await store.intents(since=0.0)}
        for intent in intents.values():
            if not intent.running and intent.id not in ended:
                raise RuleViolation("S18", f"{intent.id} ended and history does not tell")
        epochs = [intents[one].epochs[self.pool] for one in ended if self.pool in intents[one].epochs]
        if epochs != sorted(epochs):
            raise RuleViolation("S18", f"history has the epochs {epochs} in another order")


def _fenced(state: PoolState) -> set[str]:
    """Return the fenced clusters, also those that are open as an overflow."""
    return {fence.cluster for fence in (*state.fences, *state.suspended)}
