"""A GitHub of two runner groups, a real store, and a process that can be killed between any two of its calls."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from support.clock import FakeClock
from support.decide.scene import EU, NOW, US, Scene, gate

from monitor.act.commands import Commands
from monitor.act.executor import Executor
from monitor.act.gate_writer import Guard
from monitor.act.gates import runner_group_access as strategy
from monitor.act.plan import Cause
from monitor.act.starter import SwitchStarter
from monitor.decide.moves import Move, plan_move
from monitor.model.errors import MonitorError
from monitor.model.fleet import Fleet, GateRef, GateStrategy
from monitor.model.github import Repository, Visibility
from monitor.model.ports import Call
from monitor.model.switch import Access, Course, GateImage, HistoryEntry, Intent, Phase, PoolState, SwitchKind
from monitor.model.verdict import Assessment, GateState
from monitor.store.sqlite import SqliteStore

WEB, API, CANARY = Repository(1, "acme/web"), Repository(2, "acme/api"), Repository(9, "acme/canary")
SOURCE, TARGET = gate("arc-eu"), gate("arc-us")
AUTOMATIC = Cause(SwitchKind.FAILOVER, "arc-monitor", "eu-west starts no runners", "RunnersPending", automatic=True)
PLANNED = Cause(SwitchKind.SWITCHOVER, "ann", "upgrade", "Planned", automatic=False)


class Killed(BaseException):
    """Simulates the death of the process. The daemon's code must not catch it."""


@dataclass
class CrashTrigger:
    """Kills the process at its n-th call; counts calls when it has no n."""

    at: int | None = None
    calls: int = 0

    def burn(self) -> None:
        self.calls += 1
        if self.at is not None and self.calls == self.at:
            raise Killed


@dataclass
class Groups:
    """GitHub's runner groups, and the calls that took effect, from any sender."""

    images: dict[GateRef, GateImage]
    landed: list[tuple[GateRef, Call, Mapping[GateRef, GateImage]]] = field(default_factory=list)
    refuse: dict[str, MonitorError] = field(default_factory=dict)

    def apply(self, ref: GateRef, call: Call) -> None:
        self.images[ref] = applied(self.images[ref], call)
        self.landed.append((ref, call, dict(self.images)))

    def state(self, ref: GateRef) -> GateState:
        access = Access(Visibility.SELECTED, (WEB, API))
        return strategy.state_of(self.images[ref], access, frozenset({CANARY.full_name}))


def applied(image: GateImage, call: Call) -> GateImage:
    """Return the gate after GitHub has applied a call."""
    body = call.body or {}
    if call.method == "PUT":
        known = {repository.id: repository for repository in (WEB, API, CANARY, *image.repositories)}
        ids = body["selected_repository_ids"]
        assert isinstance(ids, (list, tuple))
        return replace(image, repositories=tuple(known[item] for item in ids))
    assert call.method == "PATCH"
    return replace(image, visibility=Visibility(str(body["visibility"])))


class FakeGate:
    """The real strategy's pure functions on top of ``Groups``. The process may be killed at each call."""

    def __init__(self, groups: Groups, fuse: CrashTrigger) -> None:
        self.groups, self.fuse = groups, fuse

    def state(self, image: GateImage, access: Access, canary: frozenset[str]) -> GateState:
        return strategy.state_of(image, access, canary)

    def open_calls(self, image: GateImage, access: Access) -> tuple[Call, ...]:
        return strategy.open_calls(image, access)

    def shut_calls(self, image: GateImage, access: Access, canary: frozenset[str]) -> tuple[Call, ...]:
        return strategy.shut_calls(image, access, canary)

    def restore_calls(self, image: GateImage, before: GateImage, access: Access | None = None) -> tuple[Call, ...]:
        return strategy.restore_calls(image, before if access is None else strategy.merged(image, before, access))

    def edits(self, before: GateImage, after: GateImage, access: Access) -> tuple[str, ...]:
        return strategy.edits(before, after, access)

    async def read(self, gate: GateRef) -> GateImage:
        self.fuse.burn()
        return self.groups.images[gate]

    async def gone(self, _gate: GateRef, _repositories: Sequence[Repository]) -> tuple[Repository, ...]:
        return ()

    async def send(self, gate: GateRef, call: Call) -> str:
        self.fuse.burn()
        error = self.groups.refuse.get(gate.group)
        if error is not None:
            raise error
        self.groups.apply(gate, call)
        self.fuse.burn()
        return f"req-{len(self.groups.landed)}"


@dataclass
class PhaseTransitions:
    """The stored phase transitions, each with its switch's course."""

    made: set[tuple[Phase, Phase, Course]] = field(default_factory=set)

    def note(self, before: Phase, intent: Intent) -> None:
        self.made.add((before, intent.phase, intent.course))


class CrashingStore(SqliteStore):
    """The real store; the process may die before or after each of its writes. What it holds outlives every process."""

    fuse: CrashTrigger
    moves: "PhaseTransitions"

    @classmethod
    def after(cls, held: SqliteStore | None, clock: FakeClock) -> "CrashingStore":
        """Return a store for the next process, with the data of the previous ones."""
        fresh = cls.in_memory(clock)
        return fresh if held is None else cls(":memory:", clock, held._connection, None)

    async def close(self) -> None:
        self._closed = True

    async def begin(self, intent: Intent, states: Sequence[PoolState]) -> None:
        self.fuse.burn()
        await super().begin(intent, states)
        self.moves.note(intent.states[0].phase, intent)
        self.fuse.burn()

    async def save_intent(self, intent: Intent) -> None:
        self.fuse.burn()
        before = await self.intent(intent.id)
        await super().save_intent(intent)
        if before is not None and (before.phase is not intent.phase or before.note != intent.note):
            self.moves.note(before.phase, intent)
        self.fuse.burn()

    async def finish(self, intent: Intent, states: Sequence[PoolState], entry: HistoryEntry) -> None:
        self.fuse.burn()
        before = await self.intent(intent.id)
        await super().finish(intent, states, entry)
        if before is not None and before.phase is not Phase.STABLE:
            self.moves.note(before.phase, intent)
        self.fuse.burn()


class FakeLease:
    """A lease whose remaining time the test controls."""

    def __init__(self, seconds: float = 60.0) -> None:
        self.seconds = seconds

    async def acquire(self) -> bool:
        return self.seconds > 0

    def remaining(self) -> float:
        return self.seconds

    async def release(self) -> None:
        self.seconds = -1.0


@dataclass
class Process:
    """The components of one daemon process that carry out switches."""

    store: CrashingStore
    starter: SwitchStarter
    executor: Executor
    gate: FakeGate


@dataclass
class SwitchRig:
    """The world that outlives the process."""

    path: Path
    scene: Scene = field(default_factory=lambda: Scene().fail())
    groups: Groups = field(
        default_factory=lambda: Groups({SOURCE: image(SOURCE, WEB, API, CANARY), TARGET: image(TARGET, CANARY)})
    )
    clock: FakeClock = field(default_factory=lambda: FakeClock(NOW))
    lease: FakeLease = field(default_factory=FakeLease)
    moves: PhaseTransitions = field(default_factory=PhaseTransitions)
    stopped: str = ""
    removed: Collection[str] = ()
    held: CrashingStore | None = None

    @property
    def fleet(self) -> Fleet:
        fleet = self.scene.fleet
        pools = {
            name: replace(pool, canary_repositories=frozenset({CANARY.full_name})) for name, pool in fleet.pools.items()
        }
        return replace(fleet, pools=pools)

    def process(self, fuse: CrashTrigger | None = None) -> Process:
        """Start a process on what is stored."""
        fuse = fuse or CrashTrigger()
        store = CrashingStore.after(self.held, self.clock)
        self.held = store
        store.fuse, store.moves = fuse, self.moves
        gate = FakeGate(self.groups, fuse)
        gates = {GateStrategy.RUNNER_GROUP_ACCESS: gate}
        executor = Executor(self.fleet, store, gates, self.guard(store), self.clock, removed=self.removed)
        return Process(store, SwitchStarter(self.fleet, store, gates, self.clock), executor, gate)

    def commands(self, process: Process) -> Commands:
        """Return the handler of operators' requests for a process."""
        return Commands(self.fleet, process.store, process.starter, process.executor, self.clock)

    def guard(self, store: SqliteStore) -> Guard:
        """Return the guard that is checked before each write."""
        return Guard(self.fleet, store, self.lease, lambda: self.stopped)

    async def adopt(self) -> None:
        """Store which gates are open now, as the daemon does when it first sees a pool."""
        process = self.process()
        for state in self.scene.states.values():
            await process.store.save_pool(state, expected_epoch=None)
        await process.store.close()

    async def carry_on(self, process: Process, intent: Intent, assessment: Assessment) -> Intent:
        """Advance a switch as far as possible without time passing, as the daemon's immediate cycles do."""
        while intent.running and (after := await process.executor.advance(intent, assessment)) is not intent:
            intent = after
        return intent

    async def wanted(self, process: Process, source: str = EU, target: str = US) -> Move:
        fleet = self.fleet
        return plan_move(fleet, dict(await process.store.pools()), fleet.pools["linux"], source, target)

    def assessment(self, *, job_at: float | None = None) -> Assessment:
        """The scene's assessment, with a job that started at the target at ``job_at``."""
        base = self.scene.assessment
        return replace(base, last_job_at={f"linux@{US}": job_at, f"linux@{EU}": None})


def image(ref: GateRef, *repositories: Repository, visibility: Visibility = Visibility.SELECTED) -> GateImage:
    return GateImage(ref, hash(ref.group) % 97, visibility, False, False, (), tuple(sorted(repositories)), NOW)
