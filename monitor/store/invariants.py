"""Consistency rules for all stores; a violation raises Conflict."""

from collections.abc import Iterable, Mapping, Sequence

from monitor.model.errors import Conflict
from monitor.model.request import Request, RequestState
from monitor.model.switch import Intent, PoolState


def check_pool(state: PoolState, stored: int | None, expected: int | None, running: Iterable[Intent]) -> None:
    """Check that a pool's epoch follows the stored one, and that no other switch runs on the pool."""
    if stored != expected:
        raise Conflict(_other_epoch(state.pool, expected=expected, stored=stored))
    if stored is not None and state.epoch not in {stored, stored + 1}:
        raise Conflict(f"can't change the epoch of pool {state.pool} from {stored} to {state.epoch}")
    for intent in running:
        if state.pool in intent.pools and intent.id != state.intent:
            raise Conflict(f"switch {intent.id} is in progress for pool {state.pool}")


def check_begin(
    intent: Intent, states: Sequence[PoolState], stored: Mapping[str, int], running: Iterable[Intent], *, known: bool
) -> None:
    """Check that no switch runs on the pools, that each epoch is the next, and that the id is new (not ``known``)."""
    touched = {*intent.pools, *(state.pool for state in states)}
    for other in running:
        if busy := sorted(touched.intersection(other.pools)):
            raise Conflict(f"switch {other.id} is in progress for pool {', '.join(busy)}")
    if known:
        raise Conflict(f"switch {intent.id} already exists")
    for state in states:
        epoch = stored.get(state.pool)
        if state.epoch != (epoch or 0) + 1:
            raise Conflict(_other_epoch(state.pool, expected=state.epoch - 1, stored=epoch))


def check_progress(intent: Intent, stored: Intent | None) -> None:
    """Check that the switch is running and the update does not end it."""
    _must_run(intent, stored)
    if not intent.running:
        raise Conflict(f"switch {intent.id} can't be finished without updating its pools and the history")


def check_finish(intent: Intent, states: Sequence[PoolState], epochs: Mapping[str, int], stored: Intent | None) -> None:
    """Check that a running switch ends with an outcome, and that its pools' epochs stay or grow by one."""
    _must_run(intent, stored)
    if intent.running:
        raise Conflict(f"switch {intent.id} has no outcome yet")
    for state in states:
        epoch = epochs.get(state.pool)
        if epoch is None or state.epoch not in {epoch, epoch + 1}:
            raise Conflict(_other_epoch(state.pool, expected=state.epoch, stored=epoch))


def check_exists(intent_id: str, stored: Intent | None) -> Intent:
    """Return the stored switch after checking that it exists."""
    if stored is None:
        raise Conflict(f"switch {intent_id} does not exist")
    return stored


def check_answer(request: Request, stored: Request | None) -> None:
    """Check that the request exists and has no final answer yet."""
    if stored is None:
        raise Conflict(f"request {request.id} does not exist")
    if not is_open(stored):
        raise Conflict(f"request {request.id} is already {stored.state}")


def is_open(request: Request) -> bool:
    """Return whether a request still waits for its final answer."""
    return request.state in {RequestState.NEW, RequestState.RUNNING}


def _must_run(intent: Intent, stored: Intent | None) -> None:
    if stored is None:
        raise Conflict(f"switch {intent.id} does not exist")
    if not stored.running:
        raise Conflict(f"switch {intent.id} has already finished")


def _other_epoch(pool: str, *, expected: int | None, stored: int | None) -> str:
    now, before = ("none" if epoch is None else epoch for epoch in (stored, expected))
    return f"pool {pool} was changed by another process (epoch {now}, expected {before})"
