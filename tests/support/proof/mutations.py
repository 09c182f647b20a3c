"""Ways to break the engine in one place each, or in the two or more places that guard one rule together."""

from collections.abc import Callable
from dataclasses import replace
from importlib import import_module
from typing import Any

import pytest

from monitor.act import gate_writer as driving
from monitor.act import plan
from monitor.act.executor import Executor
from monitor.act.gate_writer import Guard
from monitor.act.gates import runner_group_access as strategy
from monitor.act.starter import Preview, SwitchStarter
from monitor.daemon.cycle import Cycle
from monitor.decide import blocks, guard
from monitor.decide.moves import Effect, candidates
from monitor.model.errors import Transient
from monitor.model.fleet import Order
from monitor.model.switch import Course, HistoryEntry, Phase
from monitor.model.verdict import DecisionKind, Health
from monitor.store.situation import read_situation
from monitor.store.sqlite import SqliteStore

DECIDE = import_module("monitor.decide.decide")
"""The module; the package has a function of that name."""

HYSTERESIS = import_module("monitor.assess.verdicts")

Patch = Callable[[pytest.MonkeyPatch], None]
_open_calls, _drive, _count = strategy.open_calls, driving.write_gate, HYSTERESIS._count
_finish, _rehearse, _epochs = SqliteStore.finish, SwitchStarter.rehearse, Guard.epochs
_begin, _read_situation, _as_before, _ended = SwitchStarter.begin, read_situation, plan._as_before, plan.ended
_pools, _adopt = SqliteStore.pools, Cycle._adopt


def put(target: str, value: object) -> Patch:
    """Return a patch that replaces a value."""
    return lambda patch: patch.setattr(target, value)


def decides(name: str, value: object) -> Patch:
    """Return a patch that replaces a value in the ``decide`` module."""
    return lambda patch: patch.setattr(DECIDE, name, value)


def together(*patches: Patch) -> Patch:
    """Several breakages at once."""

    def apply(patch: pytest.MonkeyPatch) -> None:
        for one in patches:
            one(patch)

    return apply


def without(*removed: object) -> Patch:
    """The decision without some of its blocks."""

    def apply(patch: pytest.MonkeyPatch) -> None:
        def fewer(case: blocks.Case, checks: Any = blocks.BLOCKS) -> Any:
            return blocks.blocks(case, tuple(check for check in checks if check not in removed))

        patch.setattr(DECIDE, "blocks", fewer)
        patch.setattr(guard, "GUARD", tuple(check for check in guard.GUARD if check not in removed))

    return apply


def nothing(*_args: object, **_more: object) -> None:
    """Replace a check that would raise."""


async def no_epochs(writes: Guard, _of: object) -> None:
    if writes.stopped():
        raise Transient("stopped")


async def never_waits(_self: object, _intent: object, _assessment: object) -> str:
    return ""


def drops_others(image: Any, access: Any) -> Any:
    return _open_calls(replace(image, repositories=()), access)


async def recorded_twice(self: SqliteStore, intent: Any, states: Any, entry: HistoryEntry) -> None:
    await _finish(self, intent, states, entry)
    await self.record(entry)


async def sends(self: SwitchStarter, wanted: Any, cause: Any) -> Preview:
    found = await _rehearse(self, wanted, cause)
    for ref, call in found.calls:
        await self._steps._gates[ref.strategy].send(ref, call)
    return found


async def acts_first(self: SwitchStarter, wanted: Any, cause: Any) -> Any:
    ref, call = (await _rehearse(self, wanted, cause)).calls[0]
    await self._steps._gates[ref.strategy].send(ref, call)
    return await _begin(self, wanted, cause)


async def forgets_what_ended(*args: Any, **more: Any) -> Any:
    held = await _read_situation(*args, **more)
    return replace(held, intents=tuple(intent for intent in held.intents if intent.running))


async def deaf_guard(self: Guard, epochs: Any) -> None:
    await _epochs(Guard(self._fleet, self._store, self._lease, str), epochs)


def _first(pool: Any, state: Any, source: str, _assessment: object) -> Any:
    return next(iter(candidates(pool, state, source)), None)


UNPROVEN_TARGET = together(
    without(blocks.no_ready_target, blocks.correlated),
    decides("choose_target", _first),
    put("monitor.act.executor.lost", lambda *_: None),
)


def fence_first(_order: Order) -> Course:
    return Course.FENCE_FIRST


async def looks_at_nothing(*_: object) -> None:
    """Skip checking the gates that must stay open before another gate is closed."""


async def sees_another(*_: object) -> bool:
    """Assume that another gate is still open, as in its last reading."""
    return True


async def checked_once(gate: Any, ref: Any, wanted: Any, access: Any, admit: Any, what: str, *turn: Any) -> Any:
    """Run the check before the first reading, instead of before each request."""
    await admit()

    async def passed() -> None:
        return None

    return await _drive(gate, ref, wanted, access, passed, what, *turn)


async def read_once(gate: Any, ref: Any, wanted: Any, _access: Any, admit: Any, *_: Any) -> Any:
    """Write the list from the first reading, ignoring later changes."""
    image = await gate.read(ref)
    for call in wanted(image):
        await admit()
        await gate.send(ref, call)
    return driving.WriteResult(await gate.read(ref))


def unknown_is_bad(track: Any, now: float, limits: Any) -> Any:
    """Count an assessment without a reading as failed."""
    return HYSTERESIS.step(track, Health.FAILED, now, now, limits)


def unbroken(track: Any, seen: Any, observed_at: float, now: float, limits: Any) -> Any:
    """Continue a run of readings across a gap."""
    return _count(track, seen, observed_at, now, replace(limits, max_gap=float("inf")))


def padded(memory: Any, blind_until: float) -> Any:
    """Keep the counts across a period without polls."""
    return replace(memory, blind_until=blind_until)


def remembers(patch: pytest.MonkeyPatch) -> None:
    """Make a new process continue with the counts of the previous one."""
    kept: dict[str, Any] = {}
    begin, run = Cycle.__init__, Cycle.run

    def begins(self: Cycle, *args: Any, **more: Any) -> None:
        begin(self, *args, **more)
        self._memory = kept.get("memory", self._memory)

    async def runs(self: Cycle, *args: Any) -> Any:
        status = await run(self, *args)
        kept["memory"] = self._memory
        return status

    patch.setattr(Cycle, "__init__", begins)
    patch.setattr(Cycle, "run", runs)


def _restored(intent: Any, state: Any) -> Any:
    return replace(_as_before(intent, state), epoch=state.epoch)


def _falling(intent: Any, state: Any) -> Any:
    return replace(_ended(intent, state), epoch=state.epoch - 1)


SAME_EPOCH = put("monitor.act.plan._as_before", _restored)
FALLING_EPOCH = together(
    put("monitor.act.plan.ended", _falling), put("monitor.store.sqlite.check_finish", nothing)
)  # fmt: skip


async def _none_runs(self: SqliteStore) -> Any:
    return {name: replace(state, intent="", phase=Phase.STABLE) for name, state in (await _pools(self)).items()}


async def ends_none(_: Executor, intent: Any, __: str) -> Any:
    return intent


TWO_AT_ONCE = together(
    without(guard.switch_running),
    put("monitor.store.sqlite.SqliteStore.pools", _none_runs),
    put("monitor.store.sqlite.check_begin", nothing),
    put("monitor.decide.manual.refuse_running", nothing),
    put("monitor.act.executor.Executor.cut_short", ends_none),
)
"""Disables every guard against concurrent switches: the block, the pool's record and phase, the store's rule, the
refusal, and ending a switch that only awaits verification before the next one starts."""


def _always_back(pool: Any, state: Any) -> Any:
    left = [(member, fence) for member in pool.members if (fence := state.fence(member.cluster)) is not None]
    return left[0] if left else None


GOES_BACK = put("monitor.decide.returns.failback_target", _always_back)


async def _adopts_anew(self: Cycle, assessment: Any) -> None:
    """Adopt the open gates as the desired state at every start."""
    known = self._situation
    if not getattr(self, "_adopted", False):
        for name, state in known.pools.items():
            opened = tuple(one.cluster for one in self._fleet.pools[name].members)
            await self._store.save_pool(replace(state, epoch=state.epoch + 1, open=opened), expected_epoch=state.epoch)
        object.__setattr__(self, "_adopted", True)
    await _adopt(self, assessment)


ADOPTS_ANEW = put("monitor.daemon.cycle.Cycle._adopt", _adopts_anew)


def in_any_order(patch: pytest.MonkeyPatch) -> None:
    """Process pools in the order of the configuration, unsorted."""

    def as_it_is(found: Any, **more: Any) -> Any:
        return sorted(found, **more) if more else list(found)

    patch.setattr(DECIDE, "sorted", as_it_is, raising=False)


def any_mode(_case: object, found: Any) -> DecisionKind:
    return DecisionKind.HOLD if found else DecisionKind.SWITCH


BLIND_TO_OTHERS = together(
    decides("effect_of", lambda *_: Effect()), put("monitor.act.reconciler.losses", lambda *_: {})
)
"""Makes a switch consider only the failing pool."""


ANY_STANDBY = together(
    put("monitor.decide.overflow_blocks._of_gate", lambda *_: ()),
    put("monitor.decide.guard.GUARD", (guard.switch_running,)),
    put("monitor.decide.blocks.correlated", nothing),
)
NEVER_EXCLUSIVE = put("monitor.model.fleet.Pool.exclusive", property(nothing))
FORGETS_ROLES = put("monitor.model.switch.PoolState.with_roles", lambda state, *_: state)
