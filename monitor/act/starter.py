"""Compute, preview and store a new switch; lift fences.

Nothing is sent here. The executor of the current leader carries out what is stored.
"""

import secrets
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, replace

import structlog

from monitor.act import plan
from monitor.act.gate_writer import GateReader
from monitor.act.plan import Cause
from monitor.decide.drains import removed_access
from monitor.decide.moves import Move
from monitor.decide.phases import Event, move
from monitor.decide.wording import not_adopted, store_unwritable, with_reason
from monitor.model.errors import Conflict, MonitorError, Permanent, Refused, Transient
from monitor.model.fleet import Fleet, GateRef, GateStrategy, Serve
from monitor.model.github import Visibility
from monitor.model.ports import Call, Clock, Gate, Store
from monitor.model.switch import Access, GateImage, HistoryEntry, Intent, Phase, PoolState, SwitchKind
from monitor.model.verdict import BlockCode, GateState


async def served(
    fleet: Fleet, store: Store, images: Mapping[GateRef, GateImage], wanted: Move, states: Mapping[str, PoolState]
) -> Access:
    """Return the access that the pools' gates grant now, without canaries, plus what ending drains had removed.

    Args:
        fleet: all pools and clusters.
        store: contains the drains.
        images: all gates of the moving pools, read fresh.
        wanted: the switch.
        states: desired state by pool.

    Raises:
        Refused: ``nothing-to-serve`` if there is no access at all.
        Transient: the store can't be read.
    """
    carried = [image for ref, image in images.items() if ref.carries_access]
    if wanted.granted is not None:
        return plan.merged((wanted.granted, let_in(fleet, (one for one in carried if one.gate not in wanted.shuts))))
    access = let_in(fleet, (*carried, *await _removed_accesses(fleet, store, wanted, states)))
    if not carried or _serves(access):
        return access
    # Every gate was closed externally. Gates that should be open get the access that the last switch carried.
    for switch in () if wanted.shuts else reversed(await store.intents(since=0.0)):
        if wanted.pools[0] in switch.pools and _serves(switch.access):
            return switch.access
    raise Refused(
        "nothing-to-serve", "No repository has access to any of the pool's runner groups, so there is nothing to move."
    )


def _serves(access: Access) -> bool:
    return access.visibility is not Visibility.SELECTED or bool(access.repositories)


def let_in(fleet: Fleet, images: Iterable[GateImage]) -> Access:
    """Return the combined access of these gates, without canaries; empty if they have no lists."""
    parts = []
    for image in (one for one in images if one.gate.carries_access):
        canary = {name.casefold() for name in fleet.canaries(image.gate)}
        serving = tuple(item for item in image.repositories if item.full_name.casefold() not in canary)
        parts.append(Access(image.visibility, serving))
    return plan.merged(tuple(parts))


async def _removed_accesses(
    fleet: Fleet, store: Store, wanted: Move, states: Mapping[str, PoolState]
) -> list[GateImage]:
    """Return the targets' gates as they were before the drains that this switch ends."""
    found = []
    for pool in (fleet.pools[name] for name in wanted.pools):
        for fence in (one for one in states[pool.name].fences if one.cluster in wanted.target):
            member = pool.member(fence.cluster)
            before = removed_access((pool.name,), member, await store.intent(fence.intent))
            if before is not None and member.gate.carries_access:
                found.append(before)
    return found


def scope_of(image: GateImage, fleet: Fleet) -> str:
    """Describe in one line everything that shares the gate.

    GitHub does not list what is not watched: other scale sets in a group, or workflows that use a variable. The line
    mentions that they are affected too.
    """
    gate = image.gate
    match gate.strategy:
        case GateStrategy.RUNNER_GROUP_ACCESS:
            return f"Affects all scale sets in runner group {gate} (monitored: {_watched(gate, fleet)})."
        case GateStrategy.SCALE_SET_GROUP:
            place = image.placement
            number = "deleted" if place and place.gone else f"ID {place.scale_set_id}" if place else "ID unknown"
            what = f"scale set {gate.scale_set} ({number})"
            return f"Affects only {what} in {gate.group} and its assigned jobs (monitored: {_watched(gate, fleet)})."
        case GateStrategy.RUNS_ON_VARIABLE:
            return (
                f"Affects all workflows in {_readers(image)} that use vars.{gate.variable} in runs-on."
                f" Queued jobs keep their scale set (monitored: {_watched(gate, fleet)})."
            )


def _watched(gate: GateRef, fleet: Fleet) -> str:
    """Return the members that move with the gate; all rivals too, as one write affects them all."""
    rivals = (one for one in fleet.members if one.gate.rivals(gate))
    members = dict.fromkeys(one.name for one in (*fleet.shut_by(gate), *rivals))
    return ", ".join(members) or "none"


def _readers(image: GateImage) -> str:
    gate, visibility = image.gate, image.variable.visibility if image.variable else None
    if gate.repository:
        return gate.holder
    chosen = "selected" if visibility is Visibility.SELECTED else visibility or "all"
    return f"{chosen} repositories of {gate.organization}"


log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class Preview:
    """Effect of a switch: the intent as it would be stored, and the exact requests by gate."""

    intent: Intent
    calls: tuple[tuple[GateRef, Call], ...]
    scope: tuple[str, ...] = ()


class SwitchStarter:
    """Stores new switches, and lifts fences."""

    def __init__(self, fleet: Fleet, store: Store, gates: Mapping[GateStrategy, Gate], clock: Clock) -> None:
        self._fleet = fleet
        self._store = store
        self._steps = GateReader(fleet, gates)
        self._clock = clock

    async def rehearse(self, wanted: Move, cause: Cause, over: Collection[str] = ()) -> Preview:
        """Compute a switch from GitHub's current state without sending anything.

        Args:
            wanted: what to move.
            cause: who requested it, and why.
            over: ids of switches that would end for it.

        Raises:
            MonitorError: a gate can't be read completely, or there is nothing to serve.
        """
        states = await self._store.pools()
        for pool in wanted.pools:
            if pool not in states:
                raise Refused("not-adopted", not_adopted(pool))
            if states[pool].intent in over:
                states = {**states, pool: replace(states[pool], phase=Phase.STABLE, intent="")}
            if states[pool].intent:
                raise Conflict(f"Switch {states[pool].intent} is still running for {pool}.")
        images = await self._images(wanted, states)
        touched = tuple(images[gate] for gate in (*wanted.opens, *wanted.shuts))
        access = wanted.access or await served(self._fleet, self._store, images, wanted, states)
        if cause.kind is SwitchKind.SHED:
            self._refuse_narrower(wanted, states, images, access)
        now = self._clock.now()
        intent = plan.build(_new_id(now), self._fleet, states, wanted, cause, access, touched, now)
        calls = tuple(
            (step.gate, call)
            for step in plan.own_writes(intent)
            for call in self._steps.calls(intent, step, images[step.gate])
        )
        return Preview(intent, calls, tuple(scope_of(image, self._fleet) for image in touched))

    def _refuse_narrower(
        self, wanted: Move, states: Mapping[str, PoolState], images: Mapping[GateRef, GateImage], access: Access
    ) -> None:
        """Refuse to shed load if a repository has been given access that no other open gate gives it."""
        pool = self._fleet.pools[wanted.pools[0]]
        staying = (one.gate for one in pool.members if one.cluster in states[pool.name].open)
        if all(
            gate in wanted.shuts or self._steps.state(images[gate], access) is not GateState.OPEN for gate in staying
        ):
            raise Refused(BlockCode.LAST_OPEN_GATE, f"No other gate is open to all repositories that use {pool.name}.")

    async def _images(self, wanted: Move, states: Mapping[str, PoolState]) -> Mapping[GateRef, GateImage]:
        """Return all gates of the pools, as their access is derived from all of them.

        A gate that takes no part and should not be open may be unreadable.
        """
        members = [member for pool in wanted.pools for member in self._fleet.pools[pool].places]
        serving = (member.gate for member in members if member.cluster in states[member.pool].open)
        needed = {*wanted.opens, *wanted.shuts, *serving}
        beside = {member.gate for member in members} - needed
        return {**await self.read(needed), **await self._steps.readable(beside)}

    async def begin(self, wanted: Move, cause: Cause) -> Intent:
        """Store a new switch. Nothing is sent yet; ``advance`` carries it out.

        Raises:
            Conflict: another switch started, or the desired state changed, since ``wanted`` was computed.
            Refused: ``store-unwritable`` if the store refuses it; nothing was started.
            MonitorError: a gate can't be read completely.
        """
        intent = (await self.rehearse(wanted, cause)).intent
        states = await self._store.pools()
        back_to = {state.pool: state for state in wanted.back_to}
        desired = [plan.desired(intent, states[pool], back_to.get(pool)) for pool in intent.pools]
        try:
            await self._store.begin(intent, desired)
        except (Transient, Permanent) as error:
            if not await self._was_stored(intent):
                raise Refused(BlockCode.STORE_UNWRITABLE, store_unwritable(error)) from error
        log.info("switch started", switch=intent.id, kind=str(intent.kind), pools=intent.pools, source=intent.source,
            target=intent.target, by=intent.by, reason=intent.reason)  # fmt: skip
        return intent

    async def _was_stored(self, intent: Intent) -> bool:
        """Return whether the store accepted an intent although its response was lost."""
        try:
            return await self._store.intent(intent.id) is not None
        except MonitorError:
            return False

    async def lift(self, wanted: Move, cause: Cause) -> str:
        """Lift fences without opening a gate: no request is sent, but the members may become targets again.

        Without a target there is no fence, and only a pool that waits for an operator is resumed.

        Returns:
            Description of the result.

        Raises:
            Conflict: the desired state has changed meanwhile.
            Transient: the store can't be written.
        """
        pools, where = ", ".join(wanted.pools), ", ".join(wanted.target)
        states = await self._store.pools()
        sentence = with_reason(f"Re-enabled {pools} in {where} as a standby. The gate stays closed.", cause.reason)
        if not where:
            sentence = with_reason(f"Resumed automation for {pools}.", cause.reason)
        elif {*wanted.target} <= {*states[wanted.pools[0]].open}:
            sentence = with_reason(f"Re-enabled {pools} in {where}. The gate is already open.", cause.reason)
        for state in (states[pool] for pool in wanted.pools):
            fences = tuple(fence for fence in state.all_fences if fence.cluster not in wanted.target)
            active = wanted.target if self._fleet.pools[state.pool].policy.serve is Serve.ALL else ()
            needs_human = state.phase is Phase.NEEDS_HUMAN
            phase = move(state.phase, Event.CLEARED) if needs_human else state.phase
            after = replace(state, epoch=state.epoch + 1, fences=fences, suspended=(), phase=phase, reverts=0)
            after = after.with_roles({*state.overflow} - {*active}, state.shed)
            await self._store.save_pool(after, expected_epoch=state.epoch)
            what = "fence lifted" if where else "continued"
            entry = HistoryEntry(self._clock.now(), state.pool, what, sentence, by=cause.by)
            await self._store.record(entry)
        return sentence

    async def read(self, gates: Iterable[GateRef]) -> Mapping[GateRef, GateImage]:
        """Return the current state of these gates; raise a MonitorError if one can't be read completely."""
        return await self._steps.read(gates)


def _new_id(now: float) -> str:
    """Return a unique id that sorts by time."""
    return f"s-{int(now):010d}-{secrets.token_hex(2)}"
