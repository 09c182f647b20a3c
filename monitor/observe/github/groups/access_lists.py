"""Read the access lists of runner groups, for polls and for switches.

A page lists whole repositories, so it changes with every push to one of them, and reading it again usually counts
against the hourly limit. A long list is therefore checked by its length and its first page, and read whole less often.
"""

import asyncio
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Final

import msgspec

from monitor.model.errors import Transient, Unauthorised
from monitor.model.fleet import Timing
from monitor.model.github import Repository, RunnerGroup, Visibility
from monitor.model.ports import Clock
from monitor.model.signal import UnknownCause, UnreadPart
from monitor.observe.github.api.auth import FINE_GRAINED, INSTALLATION, USER_OF_APP, Rights
from monitor.observe.github.api.budget import ACCESS_LISTS, LONG_ACCESS_LISTS, Allowance, Meter, Reserved
from monitor.observe.github.api.client import PER_PAGE, GitHubClient
from monitor.observe.github.api.list_memory import WholeList
from monitor.observe.github.api.paging import SHORT, Pager
from monitor.observe.github.api.part import Part
from monitor.observe.github.api.schemas import OrganizationShape, RepositoryShape
from monitor.system.concurrency import gather_all
from monitor.system.log import clean

PART: Final = "repositories"

LONG_EVERY: Final = 600.0
"""Minimum seconds between two full reads of a long list whose length and first page are unchanged."""

REUSED_FOR: Final = 15.0
"""Seconds for which a switch reuses its own reading of a long list whose length and both ends are unchanged."""

MOST_SELECTED: Final = 50
"""Most repositories that a fine-grained token can be limited to."""


def pager(client: GitHubClient, group_path: str, *, enterprise: bool, fresh: bool = False) -> Pager[Any]:
    """Return the pager of a group's list: organisations for an enterprise, otherwise repositories."""
    key, shape = ("organizations", OrganizationShape) if enterprise else ("repositories", RepositoryShape)
    return Pager(client, f"{group_path}/{key}", key, shape, fresh)


async def read_fresh(pages: Pager[Any], group_id: int, clock: Clock) -> WholeList:
    """Return a complete list for a switch, bypassing every cache.

    Raises:
        MonitorError: it can't be read completely, or it changed while it was read.
    """
    memory = pages.client.lists
    writes, first = memory.writes[group_id], await pages.first()
    count = pages.count(first)
    if count <= SHORT:
        memory.forget(group_id)
        return _short(await pages.whole(first))
    memory.pages[group_id] = count
    read, known = {1: first.data}, memory.long.get(group_id)
    if known is not None and known.fresh and clock.now() - known.at <= REUSED_FOR and _starts_like(known, first.data):
        read[count] = await pages.page(count)
        if _ids(read[count]) == known.ends[1]:
            return known
    missing = [number for number in range(1, count + 1) if number not in read]
    read.update(zip(missing, await gather_all(map(pages.page, missing)), strict=True))
    whole = _joined(pages, read, clock.now())
    if writes == memory.writes[group_id]:
        memory.long[group_id] = whole
    return whole


class _Installed(msgspec.Struct, frozen=True):
    """The first page of the repositories that an installation has access to."""

    total_count: int
    repositories: list[RepositoryShape]
    repository_selection: str = "selected"


async def sees_whole(client: GitHubClient, private: frozenset[int]) -> bool:
    """Return whether the credentials get every entry of an organisation's access lists.

    GitHub filters an organisation's repositories for credentials that are limited to selected ones
    (hub4j/github-api#628), and does not document whether it filters access lists. So such credentials count as seeing
    only a part, until one list has shown a private repository that they have no access to.

    Args:
        client: client of the connection.
        private: ids of the private repositories on a list that it has read.

    Raises:
        MonitorError: there is no usable token, or GitHub fails.
    """
    kind = await client.token_kind(Rights.READ)
    if kind not in {FINE_GRAINED, INSTALLATION, USER_OF_APP} or await client.selection() == "all":
        return True
    identity = await client.identity()
    if client.lists.unfiltered_for == identity:
        return True
    if kind == INSTALLATION:
        whole = await _beyond_installation(client, private)
    else:
        whole = kind == FINE_GRAINED and len(private) > MOST_SELECTED
    if whole:
        client.lists.unfiltered_for = identity
    return whole


async def _beyond_installation(client: GitHubClient, private: frozenset[int]) -> bool:
    path, params = "/installation/repositories", {"per_page": PER_PAGE}
    try:
        installed = (await client.get(path, params, shape=_Installed, meter=Meter(essential=True))).data
    except Unauthorised:
        return False
    unlisted = installed.total_count - len(installed.repositories)
    others = private - {repository.id for repository in installed.repositories}
    return installed.repository_selection == "all" or len(others) > unlisted


@dataclass(slots=True)
class _Watched:
    """The state of one group's list between polls.

    Attributes:
        short: the last reading of a short list.
        checked_at: when its first page was read; ``mutations`` is the number of writes sent before, ``writes`` of
            those to this group.
        cost: counted requests of that check, unless it was the first one.
        pages: the pages of a long list that were read so far, by number; empty unless a reading is in progress.
    """

    short: WholeList | None = None
    checked_at: float | None = None
    mutations: int = 0
    cost: int = 0
    pages: dict[int, Any] = field(default_factory=dict)
    writes: int = 0


class AccessListReader:
    """Reads access lists for polls: every ``freshness - poll`` seconds, and after every write of this connection.

    Lists whose pages keep changing are read less often if their share of the hourly limit is used up.

    Of a long list only the first page is read then. It is read whole, across polls, when that page or its length has
    changed, or every ``LONG_EVERY`` seconds, as far as its share of the hourly limit allows. Meanwhile the last reading
    is returned, unless this connection has written to the group or the length differs by more than a page.

    Args:
        client: client of the connection.
        groups_path: path of its runner groups.
        clock: current time.
        timing: allowed age of access lists.
        enterprise: whether the groups list organisations.

    Attributes:
        may_hide_everything: the credentials have seen no entry on any list, and may be limited to other repositories.
    """

    def __init__(
        self, client: GitHubClient, groups_path: str, clock: Clock, timing: Timing, *, enterprise: bool
    ) -> None:
        self._client = client
        self._groups_path = groups_path
        self._clock = clock
        self._timing = timing
        self._enterprise = enterprise
        self._checks, self._allowance = Allowance(ACCESS_LISTS), Allowance(LONG_ACCESS_LISTS)
        self._watched: dict[int, _Watched] = {}
        self._entries_seen_by = ""
        self.may_hide_everything = False

    async def read(self, groups: Iterable[RunnerGroup], part: Part) -> dict[int, tuple[Repository, ...]]:
        """Return access lists by group id; a list that could not be read is missing, and a gap names its group."""
        selected = [group for group in groups if group.visibility is Visibility.SELECTED]
        for group_id in self._watched.keys() - {group.id for group in selected}:
            self._client.lists.forget(group_id)
        self._watched = {group.id: self._watched.get(group.id) or _Watched() for group in selected}
        due = self._due()
        await asyncio.gather(
            *(
                part.read(PART, partial(self._refresh, group, part), f"runner group {group.name}")
                for group in selected
                if group.id in due
            )
        )
        found = {group_id: self._known(group_id) for group_id in self._watched}
        return {group_id: whole.entries for group_id, whole in found.items() if whole is not None}

    def read_at(self, group_id: int) -> float | None:
        """Return when a list was last read whole, if it is long or that is more than ``freshness`` ago."""
        if known := self._client.lists.long.get(group_id):
            return known.at
        at = self._watched[group_id].checked_at if group_id in self._watched else None
        return at if at is not None and self._clock.now() - at > self._timing.freshness else None

    def _known(self, group_id: int) -> WholeList | None:
        watched = self._watched[group_id]
        return None if watched.checked_at is None else watched.short or self._client.lists.long.get(group_id)

    def _due(self) -> set[int]:
        """Return the groups to check now: unknown lists, and the longest unchecked ones as far as the share allows."""
        now, client, due = self._clock.now(), self._client, set()
        left = self._checks.left(client.budget, now)
        for group_id, watched in sorted(self._watched.items(), key=lambda item: item[1].checked_at or 0.0):
            unknown = self._known(group_id) is None or watched.writes != client.lists.writes[group_id]
            aged = now - (watched.checked_at or 0.0) >= self._timing.freshness - self._timing.poll
            wanted = aged or watched.mutations != client.counters.mutations
            if unknown or watched.pages or (wanted and (left > 0 or not watched.cost)):
                left -= watched.cost
                due.add(group_id)
        return due

    async def _refresh(self, group: RunnerGroup, part: Part) -> None:
        watched, memory = self._watched[group.id], self._client.lists
        pages = pager(self._client, f"{self._groups_path}/{group.id}", enterprise=self._enterprise)
        at, mutations, writes = self._clock.now(), self._client.counters.mutations, memory.writes[group.id]
        routine, meter = watched.checked_at is not None and watched.writes == writes, Meter(essential=True)
        if watched.writes != writes:
            watched.pages = {}
        watched.short = watched.checked_at = None
        first = await pages.first(meter)
        count = pages.count(first)
        if count <= SHORT:
            memory.forget(group.id)
            watched.short, watched.pages = _short(await pages.whole(first, meter)), {}
        watched.checked_at, watched.mutations, watched.writes = at, mutations, writes
        watched.cost = meter.counted if routine else 0
        self._checks.spend(watched.cost)
        if count > SHORT:
            memory.pages[group.id] = count
            if self._begin_or_continue(group.id, first.data):
                await self._read_more(group, pages, count, part)
        await self._check_for_hidden_entries(first.data.total_count)
        known = self._known(group.id)
        if known is not None and len(known.private) > MOST_SELECTED:
            # Check now: a resumed switch may read only a short list, which can't prove unfiltered access.
            with suppress(Transient):
                await sees_whole(self._client, known.private)

    async def _check_for_hidden_entries(self, entries: int) -> None:
        """Update ``may_hide_everything`` after a list with this number of entries was read."""
        identity = await self._client.identity()
        if entries:
            self._entries_seen_by = identity
        trusted = self._enterprise or self._entries_seen_by == identity or await sees_whole(self._client, frozenset())
        # Lists are read side by side, so another one may have shown an entry meanwhile.
        self.may_hide_everything = not trusted and self._entries_seen_by != identity

    def _begin_or_continue(self, group_id: int, first: Any) -> bool:
        """Return whether further pages of a long list are to be read now."""
        watched, long, now = self._watched[group_id], self._client.lists.long, self._clock.now()
        if group_id in long and abs(len(long[group_id].entries) - first.total_count) > PER_PAGE:
            del long[group_id]
        known = long.get(group_id)
        if watched.pages and watched.pages[1].total_count == first.total_count:
            return True
        watched.pages = {}
        if known is not None:
            current = _starts_like(known, first) and now - known.at < LONG_EVERY
            if current or self._allowance.left(self._client.budget, now) <= 0:
                return False
        watched.pages = {1: first}
        return True

    async def _read_more(self, group: RunnerGroup, pages: Pager[Any], count: int, part: Part) -> None:
        """Read missing pages for half a request timeout, so that the rest of the poll is not delayed."""
        watched, memory = self._watched[group.id], self._client.lists
        # No switch starts while a list is unknown.
        meter, read = Meter(essential=group.id not in memory.long), watched.pages
        missing = (number for number in range(1, count + 1) if number not in read)
        loop = asyncio.get_running_loop()
        until = loop.time() + self._timing.request_timeout / 2

        async def in_turn() -> None:
            for number in missing:
                read[number] = await pages.page(number, meter)
                if loop.time() >= until:
                    return

        try:
            with suppress(Reserved):
                await gather_all(in_turn() for _ in range(self._client.IN_BULK_AT_ONCE))
        finally:
            self._allowance.spend(meter.counted)
        if len(read) == count:
            watched.pages = {}
            if watched.writes == memory.writes[group.id]:
                memory.long[group.id] = _joined(pages, read, self._clock.now())
        if group.id not in memory.long:
            reason = f"runner group {clean(group.name)}: {len(read)} of {count} pages read so far"
            part.gaps.append(UnreadPart(PART, reason, UnknownCause.STALE))


def _ids(page: Any) -> tuple[int, ...]:
    return tuple(item.id for item in page.items)


def _starts_like(known: WholeList, first: Any) -> bool:
    return len(known.entries) == first.total_count and known.ends[0] == _ids(first)


def _short(items: Iterable[RepositoryShape | OrganizationShape]) -> WholeList:
    listed = tuple(items)
    private = frozenset(item.id for item in listed if isinstance(item, RepositoryShape) and item.private)
    return WholeList(tuple(sorted(item.value() for item in listed)), private)


def _joined(pages: Pager[Any], read: Mapping[int, Any], at: float) -> WholeList:
    """Return the list of all pages; raise Transient if it may lack an entry, which a write would then remove."""
    items = {item.id: item for page in read.values() for item in page.items}
    if {page.total_count for page in read.values()} != {len(items)}:
        message = f"GET {pages.path}: the list changed during pagination or has hidden entries"
        raise Transient(message, retry_after=0.0, cause=UnknownCause.UNREADABLE)
    whole = _short(items.values())
    return WholeList(whole.entries, whole.private, (_ids(read[1]), _ids(read[len(read)])), at, pages.fresh)
