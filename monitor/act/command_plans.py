"""Turn an operator's request into switches to start, or refuse it."""

from collections.abc import Awaitable, Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace

from monitor.act import plan
from monitor.act.plan import Cause
from monitor.act.starter import SwitchStarter
from monitor.decide.drains import Changed, draining, drilling, fenced_with, resuming, undoing
from monitor.decide.manual import (
    forced,
    last_gates,
    losses,
    members_named,
    overruled,
    planned,
    refuse_stopped,
    state_of,
    unknown_pool,
)
from monitor.decide.moves import Effect, Move, effect_of, plan_move
from monitor.decide.overflow_moves import requested_end, requested_overflow, routine_move
from monitor.decide.restore import closed_by_others
from monitor.decide.returns import refuse_instant_failback
from monitor.decide.situation import DAY, Situation
from monitor.decide.wording import switch_state
from monitor.model.errors import Refused
from monitor.model.fleet import HOSTED, Fleet, Member, Pool
from monitor.model.member_name import pool_of
from monitor.model.ports import Clock, Store
from monitor.model.request import PREMISE, REHEARSED, Request, RequestState, Verb, with_times_moved
from monitor.model.switch import DAEMON, FORCED, Intent, Outcome, Phase, PoolState, Routine, SwitchKind
from monitor.model.text import full_stop, listed
from monitor.model.verdict import Assessment, BlockCode, Decision, GateState

AHEAD = 366 * 86_400.0
"""Longest time in seconds that a request may be scheduled ahead; a later time is probably a mistake."""

MAX_CLOCK_SKEW = 5.0
"""Seconds between a sender's clock and ours that are ignored."""

OPERATOR_HOLD = 3600.0
"""Seconds for which the daemon does not reverse an overflow, or its end, that an operator has requested."""

_NEEDED = {Verb.SWITCHOVER: "to", Verb.PAUSE: "until"}
"""Required argument by verb; third-party clients may omit it."""


def superseded_switches(request: Request, situation: Situation) -> list[Intent]:
    """Return the switches that a request with a target may end early, because they only wait for their proof.

    If the target of such a switch turns out to be bad, the operator need not wait until the time for its proof is over.
    A request without a target, or one made hours ago, may refer to the cluster that the pool has already left.
    """
    asked = request.arguments
    if request.verb not in {Verb.FAILOVER, Verb.SWITCHOVER} or asked.get("at") or not asked.get("to"):
        return []
    return [intent for intent in situation.intents if intent.awaits_proof]


def refuse_invalid(request: Request, now: float) -> None:
    """Refuse an invalid request, so that it can't raise errors later."""
    if request.verb is Verb.UNKNOWN:
        raise Refused("bad-request", "The daemon doesn't support this command. Upgrade it to match the client.")
    needed = _NEEDED.get(request.verb, "")
    if needed and not request.arguments.get(needed):
        raise Refused("bad-request", f"The {request.verb} request is missing the argument {needed!r}.")
    for name, value in (("at", request.at), *((name, request.arguments.get(name) or 0.0) for name in ("at", "until"))):
        try:
            near = float(value) <= now + AHEAD
        except ValueError:
            raise Refused("bad-request", f"{name!r} must be a Unix timestamp, not {value!r}.") from None
        if not near:
            raise Refused("bad-request", f"{name!r} is more than a year in the future.")


def sender_behind(request: Request, last_polled_at: float | None, now: float) -> float:
    """Return by how many seconds the clock of a new request's sender is behind ours; 0.0 if they agree.

    Args:
        request: one that was not open in the last cycle, so it was sent since.
        last_polled_at: when the last cycle read the requests; None in the first cycle.
        now: the current time.
    """
    if last_polled_at is None or request.state is not RequestState.NEW:
        return 0.0
    agrees = last_polled_at - MAX_CLOCK_SKEW <= request.at <= now + MAX_CLOCK_SKEW
    return 0.0 if agrees else now - request.at


def by_our_clock(request: Request, behind: float) -> Request:
    """Return a new request with its times by our clock, so that a drain for 30 minutes takes 30 minutes.

    A request with ``at`` has an absolute time, which does not depend on the sender's clock.
    """
    if not behind or request.state is not RequestState.NEW or "at" in request.arguments:
        return request
    return replace(with_times_moved(request, behind), at=request.at + behind)


def alike(one: Request, other: Request) -> bool:
    """Return whether two requests ask for the same thing, whatever their reason."""
    ignored = {"reason", "told", "counted", "planned", PREMISE, REHEARSED}
    kept = [{key: value for key, value in each.arguments.items() if key not in ignored} for each in (one, other)]
    return (one.verb, one.target) == (other.verb, other.target) and kept[0] == kept[1]


@dataclass(frozen=True, slots=True)
class CycleResult:
    """Result of the newest cycle, so that commands use the same data as the automation."""

    assessment: Assessment
    decisions: Mapping[str, Decision]


@dataclass(frozen=True, slots=True)
class PlannedSwitch:
    """One requested switch and its cause. Without gates it only lifts a fence.

    Attributes:
        refused: why it can't start, if other switches of the request can.
        effect: the members of all pools that lose or get jobs.
    """

    move: Move
    cause: Cause
    refused: Refused | None = None
    effect: Effect = field(default_factory=Effect)

    @property
    def lifts(self) -> bool:
        """Return whether it lifts a fence without opening a gate."""
        return self.refused is None and not self.move.opens and not self.move.shuts


def decided_switch(
    fleet: Fleet, decision: Decision, assessment: Assessment, situation: Situation
) -> tuple[Move, Cause]:
    """Return the automatic switch that a decision calls for."""
    pool = fleet.pools[decision.pool]
    if decision.code in set(Routine):
        kind = Routine(decision.code).kind
        wanted = routine_move(fleet, situation, kind, pool.member((*decision.source, *decision.target)[0]))
    else:
        kind = SwitchKind.FAILBACK if decision.back else SwitchKind.FAILOVER
        target = decision.target[0] if decision.target else ""
        wanted = plan_move(fleet, situation.pools, pool, decision.source[0], target, assessment)
    undoes = decision.returns or decision.undoes
    return wanted, Cause(kind, DAEMON, decision.reason, decision.code, automatic=True, undoes=undoes)


class CommandPlanner:
    """Turns requests into planned switches. It reads gates, but writes and sends nothing."""

    def __init__(self, fleet: Fleet, store: Store, starter: SwitchStarter, clock: Clock) -> None:
        self._fleet = fleet
        self._store = store
        self._starter = starter
        self._clock = clock
        self._verbs: Mapping[Verb, Callable[[Request, CycleResult, Situation], Awaitable[list[PlannedSwitch]]]] = {
            Verb.APPROVE: self._approve,
            Verb.SWITCHOVER: self._switchover,
            Verb.FAILBACK: self._failback,
            Verb.FAILOVER: self._failover,
            Verb.DRAIN: self._drain,
            Verb.RESUME: self._resume,
            Verb.UNDO: self._undo,
            Verb.DRILL: self._drill,
            Verb.OVERFLOW: self._overflow,
            Verb.OVERFLOW_END: self._end_overflow,
        }

    def knows(self, verb: Verb) -> bool:
        """Return whether the verb moves gates."""
        return verb in self._verbs

    async def of(self, request: Request, latest: CycleResult, situation: Situation) -> list[PlannedSwitch]:
        """Return the switches that a request asks for, at least one.

        Raises:
            Refused: with a code and one sentence.
            MonitorError: a gate that is needed can't be read.
        """
        switches = [
            self._with_effect(one, request, latest.assessment)
            for one in await self._verbs[request.verb](request, latest, situation)
        ]
        refusals = [switch.refused for switch in switches if switch.refused is not None]
        # In an emergency, one pool must not hold up the others.
        if refusals and (request.verb is not Verb.FAILOVER or len(refusals) == len(switches)):
            raise refusals[0]
        return switches

    def _with_effect(self, switch: PlannedSwitch, request: Request, assessment: Assessment) -> PlannedSwitch:
        """Return the switch with its effect on all members; refused if it cuts off other pools without ``--force``."""
        if switch.refused is not None:
            return switch
        effect = effect_of(self._fleet, switch.move, assessment)
        # The end of an overflow only takes from other scale sets what they did not have before it.
        found = () if switch.cause.kind.routine else tuple(losses(self._fleet, switch.move, assessment).values())
        # A proposal already lists the unmanaged scale sets.
        named = request.verb is Verb.APPROVE and not effect.without(switch.move.pools[:1]).cut_off
        if not found or named or request.arguments.get("force") == "true":
            overrides = tuple(dict.fromkeys((*found, *switch.cause.overrides)))
            return replace(switch, effect=effect, cause=replace(switch.cause, overrides=overrides))
        way = "Use --force to proceed anyway."
        if request.verb is Verb.APPROVE:
            way = f"To proceed anyway: arc-monitor failover {switch.move.pools[0]} --force"
        return replace(switch, effect=effect, refused=Refused(BlockCode.SHARED_GATE, " ".join((*found, way))))

    async def resumed(
        self, member: Member, assessment: Assessment, situation: Situation, cause: Cause, *, force: bool
    ) -> PlannedSwitch:
        """Plan to lift one member's fence, for an operator or because it has expired. Raises as ``of``."""
        pools = fenced_with(self._fleet, member, situation)
        fence = state_of(situation, member.pool).any_fence(member.cluster)
        origin = await self._store.intent(fence.intent) if fence is not None else None
        changed = await self._changed(origin, only=member) if origin is not None else {}
        wanted = resuming(self._fleet, pools, member, origin, changed, assessment, situation, force=force)
        return PlannedSwitch(wanted, cause)

    async def why_not_pending(self, proposal_id: str, situation: Situation) -> str:
        """Return why no proposal with this id is waiting, and who has approved it if an operator has."""
        for intent in reversed(situation.intents):
            asked = await self._store.request(intent.request) if intent.request else None
            if asked is not None and (asked.verb, asked.target) == (Verb.APPROVE, proposal_id):
                return f"{intent.by} already approved {proposal_id}. {switch_state(intent)}"
        return f"There is no pending proposal {proposal_id!r}. It may have expired."

    async def _approve(self, request: Request, latest: CycleResult, situation: Situation) -> list[PlannedSwitch]:
        proposal = situation.proposal(request.target, self._clock.now())
        if proposal is None:
            raise Refused("unknown-proposal", await self.why_not_pending(request.target, situation))
        self._pool(proposal.pool)
        decision = latest.decisions[proposal.pool]
        if proposal.code == Routine.OVERFLOW and decision.relief is not None:
            decision = decision.relief
        if decision.proposal != proposal.id:
            why = " ".join(block.sentence for block in decision.blocks) or decision.sentence
            other = (
                f" To approve the current proposal: arc-monitor approve {decision.proposal}"
                if decision.proposal
                else ""
            )
            raise Refused("not-wanted-now", f"Proposal {proposal.id} doesn't apply right now. {full_stop(why)}{other}")
        wanted, cause = decided_switch(self._fleet, decision, latest.assessment, situation)
        return [PlannedSwitch(wanted, replace(cause, by=request.by, automatic=False))]

    async def _overflow(self, request: Request, latest: CycleResult, situation: Situation) -> list[PlannedSwitch]:
        pool, to = self._pool(request.target), request.arguments.get("to", "")
        wanted = requested_overflow(self._fleet, pool, to, latest.assessment, situation)
        return [PlannedSwitch(wanted, self._routine_cause(request, Routine.OVERFLOW))]

    async def _end_overflow(self, request: Request, latest: CycleResult, situation: Situation) -> list[PlannedSwitch]:
        force = request.arguments.get("force") == "true"
        wanted = requested_end(self._fleet, self._pool(request.target), latest.assessment, situation, force=force)
        routine = Routine.OVERFLOW_END if wanted.shuts else Routine.SHED_END
        return [PlannedSwitch(wanted, self._routine_cause(request, routine))]

    def _routine_cause(self, request: Request, routine: Routine) -> Cause:
        now = self._clock.now()
        until = float(request.arguments.get("until") or now + OPERATOR_HOLD)
        if until > max(now, float(request.arguments.get("at") or 0.0)) + DAY + MAX_CLOCK_SKEW:
            raise Refused(
                "bad-request", "--for is limited to 24h. To keep both clusters open permanently, set serve: all."
            )
        reason = request.arguments.get("reason") or f"Requested by {request.by}."
        return Cause(routine.kind, request.by, reason, routine.value, automatic=False, until=until)

    async def _switchover(self, request: Request, latest: CycleResult, situation: Situation) -> list[PlannedSwitch]:
        cause = _cause(request, SwitchKind.SWITCHOVER, "Planned switchover.")
        force = request.arguments.get("force") == "true"
        to, now = request.arguments["to"], self._clock.now()

        def wanted(pool: Pool, source: str) -> Move:
            if to == HOSTED:
                refuse_instant_failback(pool, latest.assessment, situation, now)
            return planned(self._fleet, pool, to, latest.assessment, situation, source=source, force=force)

        sources = self._sources(request, situation, latest.assessment)
        return [PlannedSwitch(one, cause) for one in self._each(sources, wanted)]

    async def _failback(self, request: Request, latest: CycleResult, situation: Situation) -> list[PlannedSwitch]:
        intent = await self._ended(request.target)
        if not intent.target or not intent.source or intent.kind.routine:
            raise Refused(
                "nothing-to-do",
                f"Can't fail back {intent.id}, because it didn't move jobs between clusters."
                " Use resume or undo instead.",
            )
        cause = _cause(request, SwitchKind.FAILBACK, f"Failback of {intent.id}.", undoes=intent.id)
        pool = self._pool(intent.pools[0])
        force = request.arguments.get("force") == "true"
        wanted = planned(
            self._fleet, pool, intent.source[0], latest.assessment, situation, source=intent.target[0], force=force
        )
        return [PlannedSwitch(wanted, cause)]

    async def _failover(self, request: Request, latest: CycleResult, situation: Situation) -> list[PlannedSwitch]:
        """Move every pool that can move: in an emergency, one without a target must not hold up the others."""
        to, now = request.arguments.get("to", ""), self._clock.now()
        switches, stuck = list[PlannedSwitch](), list[PlannedSwitch]()
        covered: set[str] = set()
        for pool, source in self._sources(request, situation, latest.assessment):
            if pool.name in covered:
                continue
            try:
                wanted = forced(self._fleet, pool, to, latest.assessment, situation, source=source)
            except Refused as error:
                nowhere = Move((pool.name,), (), (), (), ())
                stuck.append(PlannedSwitch(nowhere, _cause(request, SwitchKind.FAILOVER, "Manual failover."), error))
                continue
            covered.update(wanted.pools)
            overrides = overruled(self._fleet, wanted, latest.assessment, situation, now)
            switches.append(
                PlannedSwitch(wanted, _cause(request, SwitchKind.FAILOVER, "Manual failover.", overrides=overrides))
            )
        stuck = [switch for switch in stuck if not covered & {*switch.move.pools}]
        return [*switches, *stuck]

    async def _drain(self, request: Request, latest: CycleResult, situation: Situation) -> list[PlannedSwitch]:
        members = members_named(self._fleet, request.target)
        if request.target in self._fleet.pools:
            names = ", ".join(member.name for member in members)
            raise Refused("member-needed", f"Specify which {request.target} scale set to drain: {names}.")
        force, until = request.arguments.get("force") == "true", request.arguments.get("until", "")
        cause = _cause(request, SwitchKind.DRAIN, "Manual drain.", until=float(until) if until else None)
        return [
            # Empty without --force, as the request is refused then.
            PlannedSwitch(wanted, replace(cause, overrides=self._without_gate(wanted, latest.assessment, situation)))
            for wanted in draining(self._fleet, members, latest.assessment, situation, force=force)
        ]

    def _without_gate(self, wanted: Move, assessment: Assessment, situation: Situation) -> tuple[str, ...]:
        """Return one sentence for each pool that a drain leaves without an open gate; see ``losses`` for the others."""
        others = {pool_of(name) for name in losses(self._fleet, wanted, assessment)}
        found = last_gates(self._fleet, wanted, situation, assessment)
        return tuple(sentence for name, sentence in found.items() if name not in others)

    async def _resume(self, request: Request, latest: CycleResult, situation: Situation) -> list[PlannedSwitch]:
        members = [
            member
            for member in members_named(self._fleet, request.target)
            if state_of(situation, member.pool).any_fence(member.cluster) is not None
        ]
        if not members:
            return self._restored(request, latest.assessment, situation) or self._resume_automation(request, situation)
        cause, force = _cause(request, SwitchKind.RESUME, "Resumed manually."), request.arguments.get("force") == "true"
        switches: list[PlannedSwitch] = []
        for member in members:
            if any(member.pool in switch.move.pools and member.cluster in switch.move.target for switch in switches):
                continue
            switch = await self.resumed(member, latest.assessment, situation, cause, force=force)
            if any({*switch.move.pools} & {*other.move.pools} for other in switches):
                raise Refused(
                    "one-at-a-time", f"{member.pool} is disabled in several clusters. Resume them one at a time."
                )
            switches.append(switch)
        return switches

    def _restored(self, request: Request, assessment: Assessment, situation: Situation) -> list[PlannedSwitch]:
        """Restore the gates of the named members that should be open and were closed externally."""
        switches, force = list[PlannedSwitch](), request.arguments.get("force") == "true"
        for member in members_named(self._fleet, request.target):
            pool, state = self._fleet.pools[member.pool], state_of(situation, member.pool)
            covered = any(pool.name in switch.move.pools for switch in switches)
            if not covered and member in closed_by_others(self._fleet, pool, state, assessment):
                wanted = planned(self._fleet, pool, member.cluster, assessment, situation, force=force)
                switches.append(PlannedSwitch(wanted, _cause(request, SwitchKind.RESUME, "Resumed manually.")))
        return switches

    def _resume_automation(self, request: Request, situation: Situation) -> list[PlannedSwitch]:
        """Resume pools that wait for an operator because a gate did not stay open; there is no fence to lift."""
        names = dict.fromkeys(member.pool for member in members_named(self._fleet, request.target))
        states = [state_of(situation, name) for name in names]
        waiting = tuple(one.pool for one in states if one.phase is Phase.NEEDS_HUMAN and not one.intent)
        if not waiting:
            raise Refused("nothing-to-do", f"Nothing is drained or disabled in {request.target}.")
        refuse_stopped(situation)
        return [PlannedSwitch(Move(waiting, (), (), (), ()), _cause(request, SwitchKind.RESUME, "Resumed manually."))]

    async def _undo(self, request: Request, latest: CycleResult, situation: Situation) -> list[PlannedSwitch]:
        origin = await self._ended(request.target)
        if origin.kind.routine:
            if origin.kind in {SwitchKind.OVERFLOW_END, SwitchKind.SHED_END}:
                raise Refused(
                    "nothing-to-do",
                    f"There is nothing to undo. {origin.id} only returned {listed(origin.pools)} to normal.",
                )
            return await self._end_overflow(replace(request, target=origin.pools[0]), latest, situation)
        if origin.outcome not in {Outcome.DONE, Outcome.INCOMPLETE} or origin.kind is SwitchKind.DRILL:
            raise Refused("nothing-to-do", f"There is nothing to undo. {switch_state(origin)}")
        cause = _cause(request, SwitchKind.UNDO, f"Undo of {origin.id}.", undoes=origin.id)
        force = request.arguments.get("force") == "true"
        for pool in origin.pools:
            self._pool(pool)
        changed = await self._changed(origin)
        return [PlannedSwitch(undoing(origin, changed, latest.assessment, situation, force=force), cause)]

    async def _drill(self, request: Request, latest: CycleResult, situation: Situation) -> list[PlannedSwitch]:
        pool, to = self._pool(request.target), request.arguments.get("to", "")
        wanted = drilling(self._fleet, pool, to, latest.assessment, situation, self._clock.now())
        return [PlannedSwitch(wanted, _cause(request, SwitchKind.DRILL, "Manual drill."))]

    def _each(self, sources: Iterable[tuple[Pool, str]], wanted: Callable[[Pool, str], Move]) -> Iterable[Move]:
        """Yield the move of each pool that a name refers to; a pool that moves with another one is skipped."""
        covered: set[str] = set()
        for pool, source in sources:
            if pool.name not in covered:
                move = wanted(pool, source)
                covered.update(move.pools)
                yield move

    def _sources(self, request: Request, situation: Situation, assessment: Assessment) -> list[tuple[Pool, str]]:
        """Return the pools that a name refers to, each with the cluster to leave; empty if the pool's state decides."""
        name, source = request.target, request.arguments.get("from", "")
        if name in self._fleet.pools:
            return [(self._fleet.pools[name], source)]
        members = members_named(self._fleet, name)
        open_here = [
            member
            for member in members
            if (state := situation.pools.get(member.pool)) is not None
            if member.cluster in (*state.open, *state.shed) or self._opened_instead(member, state, assessment)
        ]
        if not open_here:
            raise Refused("nothing-to-do", f"No pool is active in {name}.")
        pools = [member.pool for member in open_here]
        twice = next((pool for pool in pools if pools.count(pool) > 1), "")
        if twice:
            where = ", ".join(member.cluster for member in open_here if member.pool == twice)
            raise Refused("ambiguous", f"{twice} is open in several clusters in {name} ({where}). Specify one.")
        return [(self._fleet.pools[member.pool], member.cluster) for member in open_here]

    def _opened_instead(self, member: Member, state: PoolState, assessment: Assessment) -> bool:
        """Return whether an external change has opened the member's gate, and closed the one that should be open."""
        closed = closed_by_others(self._fleet, self._fleet.pools[member.pool], state, assessment)
        return bool(closed) and assessment.gates.get(member.name) is GateState.OPEN

    async def _ended(self, intent_id: str) -> Intent:
        intent = await self._store.intent(intent_id)
        if intent is None:
            raise Refused("unknown-switch", f"Switch {intent_id!r} not found.")
        if intent.running:
            raise Refused("switch-running", switch_state(intent))
        return intent

    def _pool(self, name: str) -> Pool:
        if name not in self._fleet.pools:
            raise Refused("unknown-target", unknown_pool(self._fleet, name))
        return self._fleet.pools[name]

    async def _changed(self, origin: Intent, only: Member | None = None) -> Changed:
        """Return external changes to a switch's gates since it read them back, by gate."""
        left = {image.gate: image for image in origin.after if only is None or image.gate == only.gate}
        now = await self._starter.read(left)
        return {gate: plan.differences(now[gate], image) for gate, image in left.items()}


def _cause(
    request: Request,
    kind: SwitchKind,
    reason: str,
    *,
    undoes: str = "",
    until: float | None = None,
    overrides: tuple[str, ...] = (),
) -> Cause:
    why = request.arguments.get("reason", "") or reason
    code = FORCED if kind is SwitchKind.FAILOVER else "Planned"
    return Cause(kind, request.by, why, code, automatic=False, undoes=undoes, until=until, overrides=overrides)
