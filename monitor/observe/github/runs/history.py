"""Read finished jobs from GitHub's history, for a report without a daemon.

GitHub lists jobs only by run, so each run takes a request. The newest runs of all repositories are read first. If the
requests run out, the result covers a shorter period, and all repositories alike. Finished runs are cached, so
the next call gets further.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import partial
from typing import NamedTuple, TypeVar

import msgspec

from monitor.model.errors import MonitorError, Transient
from monitor.model.ports import Clock
from monitor.model.text import HOUR, count, span
from monitor.observe.github.api.client import PER_PAGE, GitHubClient
from monitor.observe.github.api.run_jobs import with_smaller_pages
from monitor.observe.github.api.runs_api import RunEntry, RunPage, jobs_path, runs_path
from monitor.observe.github.api.schemas import WorkflowJobShape
from monitor.observe.github.runs.cache import RunCache
from monitor.system.concurrency import gather_all

T = TypeVar("T")

_WITHOUT_LIMIT = 5000
"""Requests for a GitHub Enterprise Server that has no rate limit."""

_PER_MINUTE = 800
"""GitHub's secondary rate limit allows 900 reads a minute."""

_AT_ONCE = 6
_SAMPLED_WORKFLOWS = 10

_RETRY_AFTER = (2.0, 10.0)
"""Seconds before each further attempt of a request that has failed."""

_MOST_FAILURES = 30
"""Failed requests in a row after which GitHub counts as down, and none is repeated."""

_LONGEST_PAUSE = 900.0
"""Seconds for which a report waits in all because GitHub asks it to."""


class Finished(NamedTuple):
    """A run with the jobs of all its attempts."""

    repository: str
    run: RunEntry
    jobs: list[WorkflowJobShape]


@dataclass(slots=True)
class History:
    """What was read, and what was not.

    Attributes:
        since: every run of ``repositories`` that was created from then on was read, except for ``unread_runs``.
        runs: those with a wanted job, and only these jobs.
        stopped: why ``since`` is later than was asked for, as a clause; empty if it is not.
        repositories: those that were searched. ``unreadable`` ones could not be.
        unused: those that were left out to save requests, because their newest runs had no wanted job.
        unsearched: the number of further repositories, for which the requests did not suffice.
        oldest_run_at: when the oldest of the ``read_runs`` was created.
    """

    since: float
    runs: list[Finished] = field(default_factory=list)
    stopped: str = ""
    repositories: list[str] = field(default_factory=list)
    unreadable: list[str] = field(default_factory=list)
    unused: list[str] = field(default_factory=list)
    unsearched: int = 0
    read_runs: int = 0
    oldest_run_at: float | None = None
    unread_runs: int = 0
    requests: int = 0

    @property
    def share(self) -> float:
        """The share of the repositories, and of their runs from ``since`` on, that was read."""
        missed = self.unsearched + len(self.unreadable)
        repositories = 1 - missed / max(1, missed + len(self.repositories) + len(self.unused))
        return repositories * (1 - self.unread_runs / max(1, self.read_runs + self.unread_runs))


class _OutOfRequestsError(Exception):
    """No further request may be sent; the message is a clause that says why."""


class _Repository(msgspec.Struct, frozen=True):
    full_name: str
    archived: bool = False


class _JobPage(msgspec.Struct, frozen=True):
    total_count: int
    jobs: list[WorkflowJobShape]


@dataclass(slots=True)
class _Listing:
    """The runs of one repository that are listed but not read yet, newest first.

    Attributes:
        total: its runs in the period.
        until: the end of the next search; None if all runs are listed.
        page: of the next search.
    """

    repository: str
    until: float | None
    page: int = 1
    total: int = 0
    runs: list[RunEntry] = field(default_factory=list)
    seen: set[int] = field(default_factory=set)

    @property
    def newest(self) -> float:
        """The latest time at which its next run may have been created."""
        return self.runs[0].created_at.timestamp() if self.runs else self.until or 0.0


class HistoryReader:
    """Reads the history once, with at most half of the requests that are left of the rate limit.

    Args:
        client: a new one, whose requests all count for this.
        clock: for the pauses that GitHub needs.
        cache: has what earlier reports have read.
        wanted: whether a job belongs in the result.
        say: shows a sentence that stays on the screen.
        show_progress: shows a few words that replace the previous ones.
        parts: it uses one of so many parts of what is left; more than 2 if other readers share the half.
    """

    def __init__(
        self,
        client: GitHubClient,
        clock: Clock,
        cache: RunCache,
        wanted: Callable[[WorkflowJobShape], bool],
        say: Callable[[str], None],
        show_progress: Callable[[str], None],
        parts: int = 2,
    ) -> None:
        self._client = client
        self._clock = clock
        self._cache = cache
        self._failures = 0
        self._resume_at = self._paused_for = 0.0
        self._wanted = wanted
        self._say = say
        self._show_progress = show_progress
        self._sent = client.counters.requests
        self._parts = parts
        self._share: int | None = None
        self._minute_began, self._sent_in_minute = clock.now(), 0
        self._sampled: dict[int, list[WorkflowJobShape]] = {}

    async def read(self, owners: Sequence[str], repositories: Sequence[str], since: float, until: float) -> History:
        """Return the history of these repositories, and of those of these organisations.

        Raises:
            MonitorError: the repositories can't be listed, or none of them can be read.
        """
        history = History(until)
        try:
            names = [*repositories, *[name for owner in owners for name in await self._repositories_of(owner)]]
            listings = await self._first_pages(names, since, until, history)
            if len(listings) > 1 and self._requests_for(listings, since) > self._left:
                listings = await self._in_use(listings, history)
            self._announce(listings, since)
            await self._read_runs(listings, since, history)
            history.since = since
        except _OutOfRequestsError as error:
            history.stopped = str(error)
        history.requests = self._sent
        return history

    @property
    def _allowed(self) -> int:
        """The requests that may be sent in all. The first response shows how many were left before it."""
        if self._share is None and (budget := self._client.budget) is not None:
            self._share = (budget.remaining + self._client.counters.requests) // self._parts
        return _WITHOUT_LIMIT if self._share is None else self._share

    @property
    def _left(self) -> int:
        return self._allowed - self._sent

    async def _get(self, path: str, params: Mapping[str, str | int], shape: type[T]) -> T:
        """Return one page. Wait for as long as GitHub asks, and repeat a request that fails."""
        # A page of jobs that is too large fails every time, so its last attempt is left to a smaller one.
        delays = iter(_RETRY_AFTER[:1] if shape is _JobPage else _RETRY_AFTER)
        while True:
            await self._wait_for_turn()
            try:
                # Each response is needed once, so the client keeps none.
                reply = await self._client.get(path, {"per_page": PER_PAGE, **params}, fresh=True, shape=shape)
            except Transient as error:
                if error.retry_after is not None:
                    self._pause(error.retry_after)
                    continue
                self._failures += 1
                if (delay := next(delays, None)) is None or self._failures > _MOST_FAILURES:
                    raise
                await self._clock.sleep(delay)
            else:
                self._failures = 0
                return reply.data

    def _pause(self, seconds: float) -> None:
        """Hold back all requests. Those that are refused together count once."""
        now = self._clock.now()
        resume_at = max(self._resume_at, now + max(seconds, _RETRY_AFTER[0]))
        self._paused_for += resume_at - max(now, self._resume_at)
        if self._paused_for > _LONGEST_PAUSE:
            raise _OutOfRequestsError("GitHub refused further requests because of a rate limit")
        if self._resume_at <= now:
            self._say(f"GitHub asks for a pause. Continuing in {span(resume_at - now)}.")
        self._resume_at = resume_at

    async def _wait_for_turn(self) -> None:
        if self._left <= 0:
            raise _OutOfRequestsError("more would take over half of the requests that were left of the rate limit")
        self._sent += 1
        while (wait := self._resume_at - self._clock.now()) > 0:
            await self._clock.sleep(wait)
        while self._sent_in_minute >= _PER_MINUTE and (wait := self._minute_began + 60 - self._clock.now()) > 0:
            await self._clock.sleep(wait)
        if self._clock.now() >= self._minute_began + 60:
            self._minute_began, self._sent_in_minute = self._clock.now(), 0
        self._sent_in_minute += 1

    async def _repositories_of(self, owner: str) -> list[str]:
        """Return an organisation's repositories, most recently pushed first, with a tenth of the requests at most."""
        names: list[str] = []
        page = 1
        while page <= max(1, self._allowed // 10):
            params: dict[str, str | int] = {"sort": "pushed", "direction": "desc", "page": page}
            listed = await self._get(f"/orgs/{owner}/repos", params, list[_Repository])
            names += [repository.full_name for repository in listed if not repository.archived]
            if len(listed) < PER_PAGE:
                break
            page += 1
        return list(dict.fromkeys(names))

    def _to_search(self, names: Sequence[str], since: float) -> tuple[Sequence[str], list[str]]:
        """Return the repositories to search, and others that a search of the last hour has found without runs.

        They get a quarter of the requests. Those that are known to have runs may take two more quarters, so that a
        second report, which has fewer requests left, keeps the repositories of the first and adds new ones.
        """
        quarter = max(1, self._allowed // 4)
        if len(names) <= quarter:
            return names, []
        last, recently = {name: self._cache.last_search(name) for name in names}, self._clock.now() - HOUR
        active = [name for name in names if last[name].runs]
        others = sorted((name for name in names if not last[name].runs), key=lambda name: last[name].at)
        quiet = {name for name in others if last[name].at > recently and last[name].since <= since}
        return [*active, *[name for name in others if name not in quiet][:quarter]][: 3 * quarter], sorted(quiet)

    async def _first_pages(self, names: Sequence[str], since: float, until: float, history: History) -> list[_Listing]:
        """List the newest runs of each repository."""
        searched, quiet = self._to_search(names, since)
        listings = [_Listing(name, until) for name in searched]
        history.unsearched = len(names) - len(searched) - len(quiet)
        errors: list[MonitorError] = []

        async def first_page(listing: _Listing) -> None:
            try:
                await self._next_page(listing, since)
                self._cache.note_search(listing.repository, since, listing.total)
            except MonitorError as error:
                errors.append(error)
                history.unreadable.append(listing.repository)

        for start in range(0, len(listings), _AT_ONCE):
            self._show_progress(f"Listing runs in repository {start + 1} of {len(listings)}")
            await gather_all(map(first_page, listings[start : start + _AT_ONCE]))
        if errors and len(errors) == len(listings):
            raise errors[0]
        history.repositories = [name for name in (*searched, *quiet) if name not in history.unreadable]
        return [listing for listing in listings if listing.runs]

    async def _next_page(self, listing: _Listing, since: float) -> None:
        """List more runs. A search ends after 1,000 runs, so each one continues from the oldest that is known."""
        created = f"{_timestamp(since)}..{_timestamp(listing.until or since)}"
        params: dict[str, str | int] = {"created": created, "exclude_pull_requests": "true", "page": listing.page}
        page = await self._get(runs_path(listing.repository), params, RunPage)
        new = [run for run in page.workflow_runs if run.id not in listing.seen]
        listing.total = max(listing.total, page.total_count)
        listing.runs += sorted(new, key=lambda run: run.created_at, reverse=True)
        listing.seen.update(run.id for run in new)
        if len(page.workflow_runs) < PER_PAGE:
            listing.until = None
            return
        oldest = min(run.created_at for run in page.workflow_runs).timestamp()
        # If a whole page was created in one second, the same search has to go on with its next page.
        listing.page = listing.page + 1 if oldest == listing.until else 1
        listing.until = oldest

    async def _in_use(self, listings: Sequence[_Listing], history: History) -> list[_Listing]:
        """Leave out the repositories whose newest run of each workflow has no wanted job, the busiest first."""
        stop_at = self._left - self._allowed // 4
        for listing in sorted(listings, key=lambda listing: -listing.total):
            if self._left <= stop_at:
                break
            self._show_progress(f"Checking whether {listing.repository} uses your runners")
            if not await self._may_use(listing):
                history.unused.append(listing.repository)
                history.repositories.remove(listing.repository)
        return [listing for listing in listings if listing.repository not in history.unused]

    async def _may_use(self, listing: _Listing) -> bool:
        # A run that failed or was cancelled early may not have reached its job on our runners.
        newest = {run.workflow_id: run for run in reversed(listing.runs) if run.conclusion == "success"}
        if not 0 < len(newest) <= _SAMPLED_WORKFLOWS:
            return True
        for run in newest.values():
            jobs = await self._jobs(listing.repository, run)
            if jobs is None:
                return True
            self._sampled[run.id] = jobs
            if jobs:
                return True
        return False

    def _requests_for(self, listings: Sequence[_Listing], since: float) -> int:
        """Return about how many more requests these runs take: one for each new one, and for each further page."""
        new = (max(0, listing.total - self._cache.count(listing.repository, since)) for listing in listings)
        return sum(new) + sum(listing.total // PER_PAGE for listing in listings)

    def _announce(self, listings: Sequence[_Listing], since: float) -> None:
        runs, needed = sum(listing.total for listing in listings), self._requests_for(listings, since)
        where = count(len(listings), "repository", "repositories")
        text = f"Reading {count(runs, 'workflow run')} in {where} takes about {count(needed, 'request')}."
        if needed > self._left:
            text += f" Only the newest are read, with {self._left} requests, to leave half of the rate limit."
        self._say(text)

    async def _read_runs(self, listings: Sequence[_Listing], since: float, history: History) -> None:
        """Read the jobs of all runs, newest first, and move ``history.since`` back as far as all were read."""
        total, done = sum(listing.total for listing in listings), 0
        while batch := await self._next_runs(listings, since):
            self._show_progress(f"Read {done} of {count(max(total, done), 'workflow run')}")
            results = await gather_all(self._jobs(repository, run) for repository, run in batch)
            if len(batch) == _AT_ONCE and all(jobs is None for jobs in results):
                raise _OutOfRequestsError("GitHub failed to return the jobs of older runs")
            history.unread_runs += sum(jobs is None for jobs in results)
            history.runs += [Finished(*run, jobs) for run, jobs in zip(batch, results, strict=True) if jobs]
            history.since, done = batch[-1][1].created_at.timestamp(), done + len(batch)
            history.read_runs, history.oldest_run_at = done - history.unread_runs, history.since

    async def _next_runs(self, listings: Sequence[_Listing], since: float) -> list[tuple[str, RunEntry]]:
        """Take the newest few runs of all repositories off their lists."""
        batch: list[tuple[str, RunEntry]] = []
        while len(batch) < max(1, min(_AT_ONCE, self._left)):
            listing = max(listings, key=lambda listing: listing.newest, default=None)
            if listing is None or not listing.newest:
                break
            if listing.runs:
                batch.append((listing.repository, listing.runs.pop(0)))
                continue
            if batch:  # read first, in case the next page is the last request
                break
            try:
                await self._next_page(listing, since)
            except MonitorError:
                raise _OutOfRequestsError(f"GitHub failed to list the older runs of {listing.repository}") from None
        return batch

    async def _jobs(self, repository: str, run: RunEntry) -> list[WorkflowJobShape] | None:
        """Return the wanted jobs of all attempts of a run; None if they can't be read."""
        if run.id in self._sampled:
            return self._sampled.pop(run.id)
        if run.conclusion == "skipped" and run.run_attempt == 1:  # it has had no runner
            return []
        jobs = self._cache.jobs(repository, run)
        if jobs is None:
            try:
                jobs = await with_smaller_pages(partial(self._all_pages, jobs_path(repository, run.id)))
            except MonitorError:
                return None
            self._cache.keep(repository, run, jobs)
        return list(filter(self._wanted, jobs))

    async def _all_pages(self, path: str, size: int) -> list[WorkflowJobShape]:
        jobs: list[WorkflowJobShape] = []
        page = 1
        while True:
            listed = await self._get(path, {"filter": "all", "page": page, "per_page": size}, _JobPage)
            jobs += listed.jobs
            if not listed.jobs or len(jobs) >= listed.total_count:
                return jobs
            page += 1


def _timestamp(at: float) -> str:
    return f"{datetime.fromtimestamp(at, UTC):%Y-%m-%dT%H:%M:%SZ}"
