"""Store in the management cluster, for several replicas and for commands from anywhere.

Its ConfigMaps are named ``<name>-...``:

- ``pool-<pool>``, ``switch-<id>``, ``history``, and the ``journal``, through which these are changed (``journal.py``);
- ``requests``, ``pauses``, ``proposals``, ``notices``: one list each, changed by compare-and-swap;
- ``status``: the newest status document;
- ``archive-<key>``: the long-term history (``archive.py``).

Each must fit into a ConfigMap. Switches and lists are compressed. The store keeps the newest 2,000 history entries up
to 256 KiB compressed, the newest 100 ended switches and those of the last day, and the newest 200 answered requests up
to 30 days old. Requests that were confirmed through a link stay for two hours in any case. A status document that does
not fit is not stored; read it from a replica over HTTP.
"""

import asyncio
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Final, TypeVar

import structlog

from monitor.model.errors import Conflict, MonitorError, Permanent
from monitor.model.ports import Clock
from monitor.model.request import REHEARSED, Request
from monitor.model.status import Notice
from monitor.model.switch import HistoryEntry, Intent, LeftBehind, Pause, PoolState, Proposal
from monitor.store.contents import Contents, Filed
from monitor.store.invariants import (
    check_answer,
    check_begin,
    check_exists,
    check_finish,
    check_pool,
    check_progress,
    is_open,
)
from monitor.store.kubernetes.archive import read_part, read_parts, write_part
from monitor.store.kubernetes.configmaps import (
    LIMIT,
    Content,
    Edit,
    Lists,
    Lost,
    Objects,
    Reader,
    Stored,
    list_fields,
    list_of,
    object_name,
    pack,
    pool_fields,
    pool_of,
    switch_fields,
    switch_of,
    unpack,
)
from monitor.store.kubernetes.journal import Compute, Journal, JournalView

STATUS: Final = "status"

PACE: Final = 16 * 1024
"""Most bytes written per second on average: a small document in every cycle, one of 800 kB every 50 s."""

_AT, _DOCUMENT, _TOO_LARGE = "at", "document.z", "too-large"
_ROOM = LIMIT - 1024


class PublishedStatus:
    """Writes and reads the status document; a new one replaces the old one."""

    def __init__(self, objects: Objects, now: Callable[[], float]) -> None:
        self._objects = objects
        self._now = now
        self._written_at: float | None = None
        self._written_bytes = 0
        self._newest: Stored | None = None

    async def write(self, document: bytes, at: float) -> None:
        """Write the document, unless the last write was too recent; this limits the load on etcd.

        A document that does not fit is replaced by a note of its size.
        """
        now = self._now()
        if self._written_at is not None and 0 <= now - self._written_at < self._written_bytes / PACE:
            return
        packed = await asyncio.to_thread(pack, document)
        rest = {_DOCUMENT: packed} if len(packed) <= _ROOM else {_TOO_LARGE: str(len(packed)).encode()}
        content = {_AT: repr(at).encode(), **rest}
        try:
            await self._put(content)
        except Lost:
            self._newest = await self._objects.get(STATUS)
            await self._put(content)
        self._written_at, self._written_bytes = now, sum(map(len, content.values()))

    async def read(self) -> tuple[float, bytes] | None:
        """Return the newest document and when it was written; None if there is none.

        Raises:
            Permanent: it did not fit into a ConfigMap.
        """
        found = await self._objects.get(STATUS)
        if found is None:
            return None
        if _TOO_LARGE in found.content:
            raise Permanent(
                f"the status document ({found.text(_TOO_LARGE)} bytes compressed) is too large for store"
                f" {self._objects.where}; use --url to query a replica"
            )
        return float(found.text(_AT)), await asyncio.to_thread(unpack, found.content[_DOCUMENT])

    async def _put(self, content: Content) -> None:
        """Replace the last known ConfigMap; raise ``Lost`` if it was changed or deleted."""
        before = self._newest
        written = await (self._objects.replace(before, content) if before else self._objects.create(STATUS, content))
        self._newest = replace(written, content={})


T = TypeVar("T")

log = structlog.get_logger(__name__)

DAY: Final = 86400.0
HISTORY_KEPT: Final = 2_000
HISTORY_BYTES: Final = 256 * 1024
SWITCHES_KEPT: Final = 100
ANSWERED_KEPT: Final = 200
ANSWERED_SECONDS: Final = 30 * DAY
ANSWERED_BYTES: Final = 512 * 1024

CONFIRMED_SECONDS: Final = 7200.0
"""A link's request is the only record that the link was used, so it must outlive the link."""

_HISTORY, _POOL, _SWITCH = "history", "pool", "switch"
_FILLING = "filling"
"""Exists while ``fill`` is writing; if that was interrupted, the next ``fill`` starts again."""

_REQUESTS, _PAUSES, _PROPOSALS, _NOTICES = "requests", "pauses", "proposals", "notices"


class KubernetesStore:
    """A ``Store`` of ConfigMaps; see that Protocol for the methods.

    After a Transient error of a write, read the store again to find out whether the write has happened.

    Args:
        objects: access to the ConfigMaps.
        clock: current time, for entries that are too old to keep.
        reuse: seconds for which a read is cached. Writes are always checked against current data, and ``intent`` and
            ``request`` always read it.
    """

    def __init__(self, objects: Objects, clock: Clock, *, reuse: float = 0.0) -> None:
        self._objects = objects
        self._clock = clock
        self._reader = Reader(objects, clock.now, reuse)
        self._journal = Journal(self._reader, _is_desired)
        self._lists = Lists(self._reader)
        self._status = PublishedStatus(objects, clock.now)
        self._ready_for_requests = False
        self._closed = False

    async def pools(self) -> Mapping[str, PoolState]:
        """Return the desired state of every pool that has one."""
        return _pools(await self._view())

    async def save_pool(self, state: PoolState, *, expected_epoch: int | None) -> None:
        """Write one pool's state if its stored epoch is ``expected_epoch`` (None: if it has none)."""

        def write(view: JournalView) -> Mapping[str, Content]:
            check_pool(state, _epochs(view).get(state.pool), expected_epoch, _running(view))
            return _pool_put(state)

        await self._change(write)

    async def begin(self, intent: Intent, states: Sequence[PoolState]) -> None:
        """Write an intent and the new states of its pools in one transaction."""

        def write(view: JournalView) -> Mapping[str, Content]:
            known = _intent(view, intent.id) is not None
            check_begin(intent, states, _epochs(view), _running(view), known=known)
            return _switch_put(intent) | _pool_put(*states)

        await self._change(write)

    async def save_intent(self, intent: Intent) -> None:
        """Write a running intent's progress; raise Conflict if it is unknown or has ended."""

        def write(view: JournalView) -> Mapping[str, Content]:
            check_progress(intent, _intent(view, intent.id))
            return _switch_put(intent)

        await self._change(write)

    async def finish(self, intent: Intent, states: Sequence[PoolState], entry: HistoryEntry) -> None:
        """Write an ended intent, its pools' states and its history entry in one transaction."""

        def write(view: JournalView) -> Mapping[str, Content]:
            check_finish(intent, states, _epochs(view), _intent(view, intent.id))
            return _switch_put(intent) | _pool_put(*states) | _history_put(_history(view), (entry,))

        await self._change(write)
        await self._forget_switches()

    async def save_stranded(self, intent_id: str, left: LeftBehind) -> None:
        """Record an intent's stranded jobs; raise Conflict if it is unknown."""

        def write(view: JournalView) -> Mapping[str, Content]:
            return _switch_put(replace(check_exists(intent_id, _intent(view, intent_id)), stranded=left))

        await self._change(write)

    async def intent(self, intent_id: str) -> Intent | None:
        """Return one intent, running or ended, from current data; old ended ones are deleted."""
        return _intent(await self._view(fresh=True), intent_id)

    async def running(self) -> tuple[Intent, ...]:
        """Return the running intents, oldest first."""
        return _running(await self._view())

    async def intents(self, *, since: float) -> tuple[Intent, ...]:
        """Return the intents created at or after ``since``, oldest first."""
        return tuple(intent for intent in _intents(await self._view()) if intent.created_at >= since)

    async def record(self, *entries: HistoryEntry) -> None:
        """Append entries to history in one transaction."""
        if entries:
            await self._change(lambda view: _history_put(_history(view), entries))

    async def history(self, *, pool: str = "", limit: int = 100) -> tuple[HistoryEntry, ...]:
        """Return the newest entries, newest first; only those of ``pool`` if it is given."""
        entries = reversed(_history(await self._view()))
        return tuple(entry for entry in entries if not pool or pool in entry.pools)[: max(0, limit)]

    async def submit(self, request: Request) -> None:
        """Store an operator's request; raise Conflict if its id exists."""
        now = self._clock.now()

        def edit(filed: tuple[Filed, ...], again: bool) -> list[Filed]:
            taken = _filed(filed, request.id)
            if taken is not None and not (again and taken.request == request):
                raise Conflict(f"request {request.id} already exists")
            return _with_room([*_worth_keeping(filed, now), *([] if taken else [Filed(request)])], now)

        await self._edit(_REQUESTS, Filed, edit)

    async def request(self, request_id: str) -> Request | None:
        """Return one request from current data."""
        filed = _filed(await self._list(_REQUESTS, Filed, fresh=True), request_id)
        return filed.request if filed else None

    async def open_requests(self) -> tuple[Request, ...]:
        """Return the NEW and RUNNING requests in the order of submission."""
        return tuple(one.request for one in await self._list(_REQUESTS, Filed) if is_open(one.request))

    async def answer(self, request: Request) -> None:
        """Store a request's new state and answer; raise Conflict if it is unknown or has a final answer."""
        answered = Filed(request, None if is_open(request) else self._clock.now())

        def edit(filed: tuple[Filed, ...], again: bool) -> list[Filed]:
            stored = _filed(filed, request.id)
            if not (again and stored is not None and stored.request == request):
                check_answer(request, stored.request if stored else None)
            return _with_room([answered if one.request.id == request.id else one for one in filed], self._clock.now())

        await self._edit(_REQUESTS, Filed, edit)

    async def pauses(self) -> tuple[Pause, ...]:
        """Return all pauses, including expired ones."""
        return await self._list(_PAUSES, Pause)

    async def save_pause(self, pause: Pause) -> None:
        """Store a pause; it replaces an existing one of the same pool."""

        def edit(pauses: tuple[Pause, ...], _: bool) -> list[Pause]:
            others = [one for one in pauses if one.pool != pause.pool]
            return sorted([*others, pause], key=lambda one: one.pool)

        await self._edit(_PAUSES, Pause, edit)

    async def remove_pause(self, pool: str) -> None:
        """Remove a pause if it exists."""
        await self._edit(_PAUSES, Pause, lambda pauses, _: [one for one in pauses if one.pool != pool])

    async def proposals(self) -> tuple[Proposal, ...]:
        """Return all proposals by id, including expired and denied ones."""
        return await self._list(_PROPOSALS, Proposal)

    async def save_proposal(self, proposal: Proposal) -> None:
        """Store a proposal; it replaces an existing one with the same id."""

        def edit(proposals: tuple[Proposal, ...], _: bool) -> list[Proposal]:
            others = [one for one in proposals if one.id != proposal.id]
            return sorted([*others, proposal], key=lambda one: one.id)

        await self._edit(_PROPOSALS, Proposal, edit)

    async def remove_proposal(self, proposal_id: str) -> None:
        """Remove a proposal if it exists."""
        await self._edit(_PROPOSALS, Proposal, lambda found, _: [one for one in found if one.id != proposal_id])

    async def notices(self) -> tuple[Notice, ...]:
        """Return the alerts that were sent and not resolved yet."""
        return await self._list(_NOTICES, Notice)

    async def save_notices(self, notices: Sequence[Notice]) -> None:
        """Replace the stored alerts."""
        await self._edit(_NOTICES, Notice, lambda _, __: list(notices))

    async def publish(self, document: bytes, at: float) -> None:
        """Store the newest status document, unless it is large and the last one is recent.

        See ``PACE``.

        The first call also creates the list of requests, so that operators need no permission to create ConfigMaps. As
        only the leader calls this, and in every cycle, it also repairs the state after a backup was applied.
        """
        self._must_be_open()
        if not self._ready_for_requests:
            await self._lists.edit(_REQUESTS, Filed, lambda filed, _: list(filed))
            self._ready_for_requests = True
        await self._journal.repair()
        await self._status.write(document, at)

    async def published(self) -> tuple[float, bytes] | None:
        """Return the newest status document and when it was written."""
        self._must_be_open()
        return await self._status.read()

    async def archived(self, key: str) -> bytes | None:
        """Return one part of the long-term history; None if there is none."""
        self._must_be_open()
        return await read_part(self._objects, key)

    async def archive(self, key: str, data: bytes) -> None:
        """Replace one part of the long-term history."""
        self._must_be_open()
        await write_part(self._objects, key, data)

    async def contents(self) -> Contents:
        """Return the whole content of the store."""
        if _FILLING in await self._objects.versions():
            return Contents()
        view = await self._view(fresh=True)
        try:
            published = await self.published()
        except Permanent:  # the document was too large
            published = None
        return Contents(
            pools=tuple(_pools(view).values()),
            intents=tuple(_intents(view)),
            history=_history(view),
            requests=await self._list(_REQUESTS, Filed, fresh=True),
            pauses=await self._list(_PAUSES, Pause),
            proposals=await self._list(_PROPOSALS, Proposal),
            notices=await self._list(_NOTICES, Notice),
            published=published,
            archive=await read_parts(self._objects),
        )

    async def fill(self, contents: Contents) -> None:
        """Write everything that fits; raise Conflict if the store is not empty.

        No other process may write at the same time. If this process is interrupted, the next ``fill`` starts again.
        """
        if await self.contents() != Contents():
            raise Conflict(f"store {self._objects.where} is not empty; nothing was copied")
        for name in await self._objects.versions():
            if name != _FILLING:
                await self._reader.remove(name)
        if await self._objects.get(_FILLING) is None:
            await self._reader.write(_FILLING, None, {})
        now = self._clock.now()
        written: dict[str, Content] = _pool_put(*contents.pools)
        outdated = _outdated(contents.intents, now)
        for switch in contents.intents:
            written |= _switch_put(switch) if switch.id not in outdated else {}
        written |= _history_put((), contents.history)
        written |= {
            _REQUESTS: list_fields(_with_room(_worth_keeping(contents.requests, now), now)),
            _PAUSES: list_fields(contents.pauses),
            _PROPOSALS: list_fields(contents.proposals),
            _NOTICES: list_fields(contents.notices),
        }
        for name, content in written.items():
            await self._reader.write(name, None, content)
        if contents.published is not None:
            at, document = contents.published
            await self._status.write(document, at)
        for key, data in contents.archive.items():
            await write_part(self._objects, key, data)
        await self._reader.remove(_FILLING)

    async def close(self) -> None:
        """Close the connections; may be called twice."""
        self._closed = True
        await self._objects.close()

    async def _view(self, *, fresh: bool = False) -> JournalView:
        self._must_be_open()
        return await self._journal.view(fresh=fresh)

    async def _change(self, compute: Compute) -> None:
        self._must_be_open()
        await self._journal.change(compute)

    async def _list(self, name: str, kind: type[T], *, fresh: bool = False) -> tuple[T, ...]:
        self._must_be_open()
        return await self._lists.read(name, kind, fresh=fresh)

    async def _edit(self, name: str, kind: type[T], edit: Edit[T]) -> None:
        self._must_be_open()
        await self._lists.edit(name, kind, edit)

    def _must_be_open(self) -> None:
        if self._closed:
            raise Permanent(f"store {self._objects.where} is closed")

    async def _forget_switches(self) -> None:
        """Delete ended switches that are neither among the newest nor of the last day; a failure is retried next time.

        A day, because a process that was suspended while copying a change must not restore a deleted switch.
        """
        try:
            for intent_id in _outdated(_intents(await self._journal.view()), self._clock.now()):
                await self._reader.remove(object_name(_SWITCH, intent_id))
        except MonitorError as error:
            log.info("failed to delete old switches", reason=str(error))


def _filed(filed: Iterable[Filed], request_id: str) -> Filed | None:
    return next((one for one in filed if one.request.id == request_id), None)


def _worth_keeping(filed: Sequence[Filed], now: float) -> list[Filed]:
    """Return the open requests and the recently answered ones."""
    answered = sorted(one.answered_at for one in filed if one.answered_at is not None)
    since = max([now - ANSWERED_SECONDS, *answered[-ANSWERED_KEPT:][:1]])
    return [one for one in filed if one.answered_at is None or one.answered_at >= since or _uses_link(one, now)]


def _uses_link(filed: Filed, now: float) -> bool:
    """Return whether a request was recently confirmed through a link."""
    return REHEARSED in filed.request.arguments and now - (filed.answered_at or now) < CONFIRMED_SECONDS


def _with_room(filed: list[Filed], now: float) -> list[Filed]:
    """Drop the oldest answers until the rest fits, those of links last; the newest one is kept for its sender."""
    while sum(map(len, list_fields(filed).values())) > ANSWERED_BYTES:
        answered = sorted((one for one in filed if one.answered_at is not None), key=lambda one: one.answered_at or 0.0)
        if len(answered) < 2:
            break
        older = [one for one in answered[:-1] if not _uses_link(one, now)] or answered[:-1]
        gone = {one.request.id for one in older[: (len(older) + 1) // 2]}
        filed = [one for one in filed if one.request.id not in gone]
    return filed


def _is_desired(name: str) -> bool:
    return name == _HISTORY or name.startswith((f"{_POOL}-", f"{_SWITCH}-"))


def _of(view: JournalView, kind: str) -> Iterable[Content]:
    return (content for name, content in view.contents.items() if name.startswith(f"{kind}-"))


def _pools(view: JournalView) -> dict[str, PoolState]:
    states = sorted(map(pool_of, _of(view, _POOL)), key=lambda state: state.pool)
    return {state.pool: state for state in states}


def _epochs(view: JournalView) -> dict[str, int]:
    return {name: state.epoch for name, state in _pools(view).items()}


def _intents(view: JournalView) -> list[Intent]:
    return sorted(map(switch_of, _of(view, _SWITCH)), key=lambda intent: (intent.created_at, intent.id))


def _running(view: JournalView) -> tuple[Intent, ...]:
    return tuple(intent for intent in _intents(view) if intent.running)


def _intent(view: JournalView, intent_id: str) -> Intent | None:
    content = view.contents.get(object_name(_SWITCH, intent_id))
    return switch_of(content) if content else None


def _history(view: JournalView) -> tuple[HistoryEntry, ...]:
    content = view.contents.get(_HISTORY)
    return list_of(HistoryEntry, content) if content else ()


def _outdated(intents: Iterable[Intent], now: float) -> frozenset[str]:
    """Return ids of the ended switches that are neither among the newest nor of the last day.

    Routine switches are kept for a day only, so that they never displace the failover that a failback needs.
    """
    ended = [intent for intent in intents if not intent.running]
    kept = {intent.id for intent in [intent for intent in ended if not intent.kind.routine][-SWITCHES_KEPT:]}
    old = (intent for intent in ended if intent.id not in kept)
    return frozenset(intent.id for intent in old if (intent.finished_at or intent.created_at) < now - DAY)


def _pool_put(*states: PoolState) -> dict[str, Content]:
    return {object_name(_POOL, state.pool): pool_fields(state) for state in states}


def _switch_put(intent: Intent) -> dict[str, Content]:
    return {object_name(_SWITCH, intent.id): switch_fields(intent)}


def _history_put(before: Sequence[HistoryEntry], entries: Sequence[HistoryEntry]) -> dict[str, Content]:
    """Return history with these entries added; the oldest ones are dropped if there is no room."""
    kept = [*before, *entries][-HISTORY_KEPT:]
    while sum(map(len, (fields := list_fields(kept)).values())) > HISTORY_BYTES and len(kept) > 1:
        kept = kept[len(kept) // 4 + 1 :]
    return {_HISTORY: fields}
