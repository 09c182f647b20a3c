"""Read, compare, write and read back gates.

GitHub has no compare-and-set, and reading a gate takes several requests. A write is therefore sent only if two
consecutive readings call for the same write, so that external changes are detected and not overwritten.

A switch may pause between two steps for a long time (a crash, a pause, the kill switch), and other programs may reset a
gate at any time. An old reading is not enough to close the last other gate, so each gate is read again right before
its write.

The writes of a connection are sent one gate at a time, the most urgent ready one first. If they take so long that the
cycle's data are outdated, the remaining ones wait for the next cycle. The first write of a cycle is always sent,
however slow GitHub is; otherwise nothing would ever be written.
"""

import heapq
import math
from asyncio import Future, get_running_loop
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager, nullcontext
from dataclasses import dataclass, replace
from itertools import count, takewhile

import structlog

from monitor.act import plan
from monitor.act.gates.base import single_entry
from monitor.decide.wording import kill_switch_on, step_label
from monitor.model.errors import Conflict, MonitorError, Refused, Transient
from monitor.model.fleet import Fleet, GateRef, GateStrategy
from monitor.model.member_name import pool_of
from monitor.model.ports import Call, Clock, Gate, Lease, Store
from monitor.model.switch import Access, Course, GateImage, Intent, Step, StepAction
from monitor.model.verdict import BlockCode, GateState
from monitor.system.concurrency import gather_all

LEASE_MARGIN = 2.0
"""Seconds by which the lease must outlast a request's timeout."""

Stopped = Callable[[], str]
"""Returns why all changes are blocked (the kill switch); empty if they are allowed. Never raises."""


class Guard:
    """Checks a write right before it is sent, as any delay would make an earlier check stale."""

    def __init__(self, fleet: Fleet, store: Store, lease: Lease, stopped: Stopped) -> None:
        self._fleet = fleet
        self._store = store
        self._lease = lease
        self.stopped = stopped

    async def intent(self, intent: Intent) -> None:
        """Check that a switch's request may be sent.

        Raises:
            Transient: the kill switch is on, or the lease would expire during the request.
            Conflict: the switch has ended, or the desired state has another epoch.
        """
        stored = await self._store.intent(intent.id)
        if stored is None or not stored.running:
            raise Conflict(f"Switch {intent.id} has already ended.")
        await self.epochs(intent.epochs)

    async def epochs(self, epochs: Mapping[str, int]) -> None:
        """Check that a request for these epochs, by pool, may be sent. Raises as ``intent``."""
        reason = self.stopped()
        if reason:
            raise Transient(f"Request not sent. {kill_switch_on(reason)}")
        states = await self._store.pools()
        for pool, epoch in epochs.items():
            found = states[pool].epoch if pool in states else 0
            if found != epoch:
                raise Conflict(f"{pool} was changed by a newer switch (epoch {found}, expected {epoch}).")
        # Checked last, as time passes during the other checks.
        needed = self._fleet.timing.request_timeout + LEASE_MARGIN
        if self._lease.remaining() < needed:
            raise Transient(f"Request not sent. The leader lease expires in less than {needed:.0f}s.")


log = structlog.get_logger(__name__)


class GateShutAgain(Refused):
    """Gates that the switch has opened are closed again; no other gate may be closed now.

    Attributes:
        steps: the steps that opened them.
    """

    def __init__(self, steps: Sequence[Step]) -> None:
        names = ", ".join(str(step.gate) for step in steps)
        super().__init__("shut-again", f"Another user or process closed {names} again.")
        self.steps = tuple(steps)


class GateReader:
    """Reads gates, and compares them with what switches need."""

    def __init__(self, fleet: Fleet, gates: Mapping[GateStrategy, Gate]) -> None:
        self._fleet = fleet
        self._gates = gates

    async def read(self, gates: Iterable[GateRef]) -> Mapping[GateRef, GateImage]:
        """Return the current state of these gates; raise a MonitorError if one can't be read completely."""
        refs = sorted(set(gates))
        images = await gather_all(self._gates[ref.strategy].read(ref) for ref in refs)
        return dict(zip(refs, images, strict=True))

    async def readable(self, gates: Iterable[GateRef]) -> Mapping[GateRef, GateImage]:
        """Return the gates that can be read completely."""

        async def tried(ref: GateRef) -> GateImage | None:
            try:
                return await self._gates[ref.strategy].read(ref)
            except MonitorError as error:
                log.info("skipped unreadable gate that the switch doesn't need", gate=str(ref), reason=str(error))
                return None

        refs = sorted(set(gates))
        images = await gather_all(map(tried, refs))
        return {ref: image for ref, image in zip(refs, images, strict=True) if image is not None}

    def calls(self, intent: Intent, step: Step, image: GateImage) -> tuple[Call, ...]:
        """Return the requests that bring the step's gate from ``image`` to its goal; () if it is there."""
        gate, goal = self._gates[step.gate.strategy], plan.goal_of(intent, step.gate)
        match step.action:
            case StepAction.VERIFY:
                return ()
            case _ if goal is not None:
                # External changes made between the decision and the write are kept.
                return gate.restore_calls(image, goal, intent.access)
            case StepAction.OPEN:
                return gate.open_calls(image, intent.access)
            case StepAction.SHUT:
                return gate.shut_calls(image, intent.access, self._fleet.canaries(step.gate))

    def state(self, image: GateImage, access: Access) -> GateState:
        """Return whether a gate is open, closed or partly open for ``access``."""
        return self._gates[image.gate.strategy].state(image, access, self._fleet.canaries(image.gate))

    async def undone(self, intent: Intent) -> tuple[Step, ...]:
        """Return the steps whose gates should still be open, but are closed or in their previous state."""
        if intent.course is Course.VISIT:
            return ()
        opened = [one for one in intent.steps if one.action is StepAction.OPEN and one.name in intent.finished]
        images = await self.read(step.gate for step in opened)
        return tuple(step for step in opened if self._undone(intent, step, images[step.gate]))

    async def require_other_open_gate(self, intent: Intent, step: Step) -> None:
        """Check right before a gate is closed that another one is open for each pool, unless the order is fence-first.

        Raises:
            GateShutAgain: a gate that the switch has opened is closed again.
            Refused: ``last-open-gate``: the other active gates are closed, and the operator has not overridden this
                check.
            MonitorError: one of them can't be read completely.
        """
        if intent.course is Course.FENCE_FIRST:
            return
        undone = await self.undone(intent)
        if undone:
            raise GateShutAgain(undone)
        for pool, others in self._beside(intent).items():
            images = await self.read(others)
            if others and all(self.state(image, intent.access) is GateState.SHUT for image in images.values()):
                where = ", ".join(map(str, others))
                raise Refused(
                    BlockCode.LAST_OPEN_GATE, f"{step.gate} is the last open gate of {pool} (already closed: {where})."
                )

    def _beside(self, intent: Intent) -> dict[str, tuple[GateRef, ...]]:
        """Return the other serving gates by pool, for pools where the switch leaves no gate open."""
        if intent.overrides:
            return {}
        opens = () if intent.course is Course.VISIT else intent.steps
        shut = {one.gate for one in intent.steps if one.action is StepAction.SHUT}
        moved = {pool_of(name) for one in opens if one.action is StepAction.OPEN for name in one.members}
        return {
            state.pool: tuple(
                member.gate
                for member in self._fleet.pools[state.pool].places
                if member.cluster in state.open and member.gate not in shut
            )
            for state in intent.states
            if state.pool not in moved
        }

    def _undone(self, intent: Intent, step: Step, image: GateImage) -> bool:
        """Return whether an opened gate was closed or reset. It may lack a few externally removed repositories."""
        if not self.calls(intent, step, image):
            return False
        before = plan.before_image(intent, step.gate)
        back = not self._gates[step.gate.strategy].restore_calls(image, before, intent.access)
        return back or self.state(image, intent.access) is GateState.SHUT


@dataclass(frozen=True, slots=True)
class Place:
    """A switch's place in the queue of a cycle that began at ``since``.

    Rank 0 is the most urgent; after another write of this cycle, nothing is sent later than ``until``.
    """

    rank: int = 0
    until: float = math.inf
    since: float = -math.inf


FIRST = Place()


class TurnExpired(Transient):
    """The turn came too late for the cycle's data; nothing was sent."""


class WriteQueue:
    """The writes of one connection.

    Args:
        clock: current time.
    """

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._busy = False
        self._ended = -math.inf
        self._waiting: list[tuple[int, int, Future[None]]] = []
        self._number = count()

    @asynccontextmanager
    async def turn(self, place: Place) -> AsyncIterator[None]:
        """Wait for the turn.

        Raises:
            TurnExpired: another write of this cycle came first, and it is too late now.
        """
        if self._busy:
            mine = get_running_loop().create_future()
            heapq.heappush(self._waiting, (place.rank, next(self._number), mine))
            try:
                await mine
            except BaseException:
                if mine.done() and not mine.cancelled():
                    self._pass_on()
                raise
        self._busy = True
        try:
            if self._clock.now() > place.until and self._ended > place.since:
                raise TurnExpired("Deferred to the next cycle.", retry_after=0.0)
            try:
                yield
            finally:
                self._ended = self._clock.now()
        finally:
            self._pass_on()

    def _pass_on(self) -> None:
        """Give the turn to the next waiter; the queue stays busy in between, so that no new caller can take it."""
        while self._waiting:
            *_, following = heapq.heappop(self._waiting)
            if not following.done():
                following.set_result(None)
                return
        self._busy = False


MAX_ROUNDS = 6
"""Most readings of a gate that keeps being changed externally; after that, the next cycle continues."""

ENTRIES_PER_CYCLE = 30
"""Single entries that a switch changes in a row; at one a second, more would make the cycle's data stale."""

PARTIAL_VIEW = "Only repositories visible to the credentials were changed. Any others keep their access."


class ChangeNotVisible(Transient):
    """A change was sent, and GitHub does not show it yet."""


@dataclass(frozen=True, slots=True)
class WriteResult:
    """Result of writing a gate.

    Attributes:
        image: the last reading of the gate, in its wanted state.
        sent: the requests, each with GitHub's request id; () if no change was needed.
        edits: external changes in the meantime.
    """

    image: GateImage
    sent: tuple[str, ...] = ()
    edits: tuple[str, ...] = ()


async def write_gate(
    gate: Gate,
    ref: GateRef,
    wanted: Callable[[GateImage], tuple[Call, ...]],
    access: Access,
    admit: Callable[[], Awaitable[None]],
    what: str,
    turn: Callable[[], AbstractAsyncContextManager[None]] = nullcontext,
    most_entries: int | None = None,
) -> WriteResult:
    """Send the requests that ``wanted`` returns, one at a time, until it returns none.

    Changes of single entries are sent in a row, without readings in between.

    Args:
        gate: the gate's strategy.
        ref: the gate.
        wanted: returns the requests for a reading; () if the gate is as desired.
        access: access that the switch carries; all other entries are managed externally.
        admit: final check before each request; raises if nothing may be sent.
        what: for messages.
        turn: allows one write per connection at a time; not needed if nothing else writes.
        most_entries: most single entries to change in this call; None for all.

    Raises:
        ChangeNotVisible: GitHub does not show a change that was sent; retry later.
        Transient: another process keeps changing the gate, or more entries are left; retry later.
        MonitorError: as raised by the gate and ``admit``.
    """
    image = await gate.read(ref)
    written: list[Call] = []
    sent: list[str] = []
    edits: list[str] = []
    for _ in range(MAX_ROUNDS):
        calls = wanted(image)
        if not calls:
            notes = [PARTIAL_VIEW] if image.partial_view and any(map(single_entry, written)) else []
            return WriteResult(image, tuple(sent), (*edits, *notes))
        call = calls[0]
        if call in written:
            raise ChangeNotVisible(f"The change isn't visible on GitHub yet ({what}).")
        async with turn():
            before = await gate.read(ref)
            edits += gate.edits(image, before, access)
            image = before
            calls = wanted(before)
            if calls[:1] != (call,):
                continue
            batch = tuple(takewhile(single_entry, calls)) or (call,)
            for one in batch[:most_entries]:
                await admit()
                request_id = await gate.send(ref, one)
                written.append(one)
                sent.append(f"{one} -> {request_id}")
                log.info("gate written", why=what, call=str(one), github_request=request_id)
        if most_entries is not None and len(batch) > most_entries:
            raise Transient(
                f"The next cycle continues with the remaining entries ({what}, {len(batch) - most_entries} left).",
                retry_after=0.0,
            )
        image = await gate.read(ref)
        edits += gate.edits(before, image, access)
    raise Transient(f"Another user or process keeps changing {ref} ({what}).")


class GateWriter:
    """Writes one gate of a connection at a time, and records each request before it is sent."""

    def __init__(
        self, gates: Mapping[GateStrategy, Gate], steps: GateReader, guard: Guard, store: Store, clock: Clock
    ) -> None:
        self._gates = gates
        self._steps = steps
        self._guard = guard
        self._store = store
        self._clock = clock
        self._queues: dict[str, WriteQueue] = {}

    async def carry_out(self, intent: Intent, step: Step, place: Place) -> WriteResult:
        """Bring one gate to the state that the step needs, and read it back. Raises as ``write_gate``."""
        if step.action is StepAction.SHUT and step.gate.variable:
            # A variable that was reset can't be closed, and its error would not explain why.
            await self._steps.require_other_open_gate(intent, step)
        return await write_gate(
            self._gates[step.gate.strategy],
            step.gate,
            lambda image: self._steps.calls(intent, step, image),
            intent.access,
            lambda: self._admit(intent, step.gate),
            f"{intent.id}: {step_label(step.name)}",
            lambda: self._turn(intent, step, place),
            ENTRIES_PER_CYCLE,
        )

    async def restore(self, intent: Intent, ref: GateRef, place: Place) -> None:
        """Restore one gate to its previous state, keeping external changes. Raises as ``write_gate``."""
        gate, before = self._gates[ref.strategy], plan.before_image(intent, ref)
        await write_gate(
            gate,
            ref,
            lambda image: gate.restore_calls(image, before, intent.access),
            intent.access,
            lambda: self._admit(intent, ref),
            f"{intent.id}: roll back {ref}",
            lambda: self._queue(ref).turn(place),
            ENTRIES_PER_CYCLE,
        )

    @asynccontextmanager
    async def _turn(self, intent: Intent, step: Step, place: Place) -> AsyncIterator[None]:
        """Wait for the turn to write a step's gate. Before a gate is closed, check the gates that must stay open."""
        async with self._queue(step.gate).turn(place):
            if step.action is StepAction.SHUT:
                await self._steps.require_other_open_gate(intent, step)
            yield

    def _queue(self, ref: GateRef) -> WriteQueue:
        return self._queues.setdefault(ref.connection, WriteQueue(self._clock))

    async def _admit(self, intent: Intent, ref: GateRef) -> None:
        """Record that a request is about to be sent, between two checks; the result is stored over that record.

        The first check prevents a former leader that was suspended from overwriting what the new leader has stored.
        """
        await self._guard.intent(intent)
        unanswered = tuple(sorted({*intent.unanswered, ref}))
        await self._store.save_intent(replace(intent, unanswered=unanswered, tried_at=self._clock.now()))
        await self._guard.intent(intent)
