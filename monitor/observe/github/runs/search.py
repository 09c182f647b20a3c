"""Read workflow runs with their jobs: one run, or all runs of some repositories that may have a stranded job.

GitHub has no list of an organisation's jobs, only a repository's runs and each run's jobs. A search uses the monitor
lane, so unchanged responses are not counted and part of the rate limit is left for switches.
"""

from collections import defaultdict
from collections.abc import Coroutine, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from statistics import median
from typing import Any, TypeVar

from monitor.model.errors import Conflict, MonitorError, Transient
from monitor.model.github import Job, Run
from monitor.model.runs import NewerRun, RunJobs, RunQuery, RunSearch
from monitor.model.text import count
from monitor.observe.github.api.client import PER_PAGE, GitHubClient
from monitor.observe.github.api.run_jobs import read_latest_jobs
from monitor.observe.github.api.runs_api import (
    JobEntry,
    RunEntry,
    RunPage,
    is_copy,
    jobs_path,
    repository_path,
    run_path,
    runs_path,
)
from monitor.observe.github.runs.lineage import Tags, event_of, newer_run, read_tags
from monitor.system.clock import by_our_clock
from monitor.system.concurrency import gather_all
from monitor.system.log import clean

STATUSES = ("queued", "in_progress", "waiting", "pending", "requested")
"""Statuses of unfinished runs. A run has that of its least advanced job, so any of them may have a queued job."""

LISTED_AT_MOST = 1000
"""Most runs that GitHub returns for one search, the newest first."""

MOST_SEARCHES = 5
"""Searches for the runs of one repository and status; each continues where the previous one ended."""

MOST_PAGES_BACK = 5
"""Pages of a repository's runs that are read to find one that the list of its branch lacks."""

MOST_NEWER = 10
"""Most runs that are read although they are too new to be stranded."""

MOST_ENDED = 50
"""Most failed and cancelled runs that are read."""

EARLIER_RUNS, MOST_TIMED = 3, 20
"""Usual durations come from this many ended runs of a workflow, for at most this many workflows in one search."""

_UNSUCCESSFUL = frozenset({"failure", "cancelled"})

T = TypeVar("T")


async def read_run(client: GitHubClient, run: Run, *, fresh: bool = True) -> RunJobs:
    """Return a run and its jobs, by default uncached. The jobs are read last, as a write may depend on them."""
    entry = (await client.get(run_path(*run), fresh=fresh, shape=RunEntry)).data
    jobs = await read_latest_jobs(client, jobs_path(*run), fresh=fresh)
    return _run_jobs(run[0], entry, jobs, client.skew)


async def read_newer_run(client: GitHubClient, run: Run, *, tag: bool) -> NewerRun:
    """Return what the newest runs mean for a run, without any cache. Raises as ``_newer_run``."""
    entry = (await client.get(run_path(*run), fresh=True, shape=RunEntry)).data
    tags = await read_tags(client, repository_path(run[0])) if tag else Tags(complete=True)
    return await _newer_run(client, run[0], entry, tags, fresh=True)


async def _newer_run(client: GitHubClient, repository: str, run: RunEntry, tags: Tags, *, fresh: bool) -> NewerRun:
    """Return what the newest runs of its branch and of its repository mean for a run.

    The list of a branch goes further back, but GitHub may serve it from a stale index (huggingface/transformers#48374).

    Raises:
        Conflict: the lists lack the run itself, so they may lack a newer one too.
        MonitorError: as ``GitHubClient.get``.
    """

    async def listed(**more: str | int) -> dict[int, RunEntry]:
        query = {"exclude_pull_requests": "true", "per_page": PER_PAGE, **more}
        page = await client.get(runs_path(repository), query, fresh=fresh, shape=RunPage)
        return {other.id: other for other in page.data.workflow_runs}

    others = await listed(branch=run.head_branch) if run.head_branch else {}
    for number in range(1, MOST_PAGES_BACK + 1):
        newest = await listed(page=number)
        others |= newest
        if run.id in others or len(newest) < PER_PAGE:
            break
    newer = newer_run(run, others.values(), tags)
    if run.id not in others and newer in {NewerRun.NONE, NewerRun.MAY_WAIT}:
        raise Conflict(f"GitHub's lists of runs lack {repository}#{run.id}, so a newer run can't be ruled out")
    return newer


@dataclass(frozen=True, slots=True)
class _Listing:
    """A repository's unfinished and newest runs by id, a note on the runs that GitHub omits, and its tags."""

    runs: Mapping[int, RunEntry]
    unlisted: tuple[str, ...] = ()
    tags: Tags = field(default_factory=Tags)


async def search_runs(client: GitHubClient, query: RunQuery) -> RunSearch:
    """Read the runs of a query. One unreadable repository or run does not hide the others.

    Raises:
        Transient: no repository could be read, and a retry may work.
    """
    counted = client.counters.counted
    tried = await gather_all(_tried(_listing(client, name)) for name in query.repositories)
    listings = {name: part for name, part in zip(query.repositories, tried, strict=True) if isinstance(part, _Listing)}
    errors = [part for part in tried if isinstance(part, MonitorError)]
    passing = [error for error in errors if isinstance(error, Transient)]
    if passing and not listings:
        raise passing[0]
    listed = {(name, number): run for name, part in listings.items() for number, run in part.runs.items()}
    chosen, left_out = _chosen(query, listed, client.skew)
    # Without the list of its repository, a run would seem to have no newer one.
    unlisted = {name.casefold() for name in query.repositories if name not in listings}
    left_out += [run for run in chosen if run[0].casefold() in unlisted]
    chosen = [run for run in chosen if run[0].casefold() not in unlisted]
    read = await gather_all(_tried(_with_jobs(client, run, listings.get(run[0]))) for run in chosen)
    failed = {run: part for run, part in zip(chosen, read, strict=True) if isinstance(part, MonitorError)}
    unknown = [
        *(f"Can't list workflow runs ({error})." for error in errors),
        *(f"Can't read the jobs of a run ({error})." for error in failed.values()),
        *(line for part in listings.values() for line in part.unlisted),
    ]
    if left_out:
        unknown.append(f"The jobs of {count(len(left_out), 'more run')} were not checked.")
    unread = frozenset({*left_out, *failed})
    whole = {name for name, part in listings.items() if not part.unlisted}
    runs = await _with_durations(client, [part for part in read if isinstance(part, RunJobs)], listings, query)
    return RunSearch(
        runs=tuple(runs),
        unknown=tuple(unknown),
        unread=unread,
        complete=frozenset(whole - {name for name, _ in unread}),
        requests=client.counters.counted - counted,
    )


async def _with_durations(
    client: GitHubClient, runs: Sequence[RunJobs], listings: Mapping[str, _Listing], query: RunQuery
) -> list[RunJobs]:
    """Return the runs with the usual durations of their jobs, if the query asks for them and a job is running."""
    busy = dict.fromkeys((run.repository, run.workflow) for run in runs if run.running and run.repository in listings)
    timed = [workflow for workflow in busy if query.timed and query.timed(*workflow)][:MOST_TIMED]
    found = await gather_all(_usual_durations(client, name, path, listings[name]) for name, path in timed)
    usual = dict(zip(timed, found, strict=True))
    return [replace(run, usual=usual.get((run.repository, run.workflow), {})) for run in runs]


async def _usual_durations(client: GitHubClient, repository: str, workflow: str, listing: _Listing) -> dict[str, float]:
    """Return the median seconds of each job that succeeded in a workflow's last runs. Errors only leave gaps."""
    ended = (run for run in listing.runs.values() if run.path == workflow and run.conclusion in {"success", "failure"})
    seconds: dict[str, list[float]] = defaultdict(list)
    for entry in sorted(ended, key=lambda run: run.created_at)[-EARLIER_RUNS:]:
        earlier = await _tried(_with_jobs(client, (repository, entry.id), listing))
        for job in earlier.jobs if isinstance(earlier, RunJobs) else ():
            if job.conclusion == "success" and job.started_at is not None and job.completed_at is not None:
                seconds[job.name].append(job.completed_at - job.started_at)
    return {name: median(found) for name, found in seconds.items()}


def _chosen(query: RunQuery, listed: Mapping[Run, RunEntry], skew: float | None) -> tuple[list[Run], list[Run]]:
    """Return the runs to read and those left out. Queued runs come first, oldest first: stranded jobs wait longest."""
    unfinished: list[Run] = []
    newer: list[Run] = []
    ended: list[Run] = []
    for run in sorted(listed, key=lambda run: (listed[run].created_at, run)):
        entry = listed[run]
        too_new = by_our_clock(entry.created_at, skew) > query.until
        if entry.status != "completed":
            (newer if too_new else unfinished).append(run)
        elif entry.conclusion in _UNSUCCESSFUL and not too_new and _changed_at(entry, skew) >= query.since:
            ended.append(run)
    unfinished.sort(key=lambda run: listed[run].status != "queued")
    wanted = list(dict.fromkeys([*query.runs, *unfinished, *ended[::-1][:MOST_ENDED]]))
    witnesses = sorted(newer, key=lambda run: listed[run].status == "in_progress")[-MOST_NEWER:]
    return list(dict.fromkeys([*wanted[: query.most], *witnesses])), wanted[query.most :]


def _changed_at(run: RunEntry, skew: float | None) -> float:
    return by_our_clock(run.updated_at or run.created_at, skew)


async def _tried(part: Coroutine[Any, Any, T]) -> T | MonitorError:
    try:
        return await part
    except MonitorError as error:
        return error


async def _listing(client: GitHubClient, repository: str) -> _Listing:
    """Return the repository's newest runs and all unfinished ones. A quiet repository takes one or two requests."""
    path = runs_path(repository)
    async with client.in_bulk:
        page = (await client.get(path, {"exclude_pull_requests": "true", "per_page": PER_PAGE}, shape=RunPage)).data
    found = {run.id: run for run in page.workflow_runs}
    cut_short = []
    if page.total_count > len(found) and not _spans_days(page.workflow_runs):
        cut_short = [status for status in STATUSES if not await _list_status(client, path, status, found)]
    most = LISTED_AT_MOST * MOST_SEARCHES
    lines = (f"{repository} has over {most} {status} runs; the oldest were not checked." for status in cut_short)
    tags = Tags()
    if any(run.event == "push" and run.conclusion != "success" for run in found.values()):
        async with client.in_bulk:
            tags = await read_tags(client, repository_path(repository))
    return _Listing(found, tuple(lines), tags)


def _spans_days(runs: Sequence[RunEntry]) -> bool:
    """Return whether the newest runs go back so far that an older one can't have a job in the queue for long."""
    created = [run.created_at for run in runs]
    return bool(created) and max(created) - min(created) > timedelta(days=2)


async def _list_status(client: GitHubClient, path: str, status: str, found: dict[int, RunEntry]) -> bool:
    """Add the runs with a status to ``found``; return whether that was all of them.

    Stranded jobs wait longest and are listed last, so a long list is continued from its oldest run.
    """
    query = {"status": status, "exclude_pull_requests": "true"}
    for _ in range(MOST_SEARCHES):
        async with client.in_bulk:
            listed = await client.pages(path, "workflow_runs", query, most=LISTED_AT_MOST, shape=RunEntry)
        found.update((run.id, run) for run in listed)
        # A run that starts while the list is read shifts it: some runs come twice, and the rest is a few short.
        if len(listed) <= LISTED_AT_MOST - PER_PAGE:
            return True
        oldest = min(run.created_at for run in listed).astimezone(UTC)
        query["created"] = f"<={oldest:%Y-%m-%dT%H:%M:%SZ}"
    return False


async def _with_jobs(client: GitHubClient, run: Run, listing: _Listing | None) -> RunJobs:
    """Return a run with its jobs; the run itself is read if it was not listed."""
    listing = listing or _Listing({})
    async with client.in_bulk:
        entry = listing.runs.get(run[1]) or (await client.get(run_path(*run), shape=RunEntry)).data
        jobs = await read_latest_jobs(client, jobs_path(*run))
    others, tags = listing.runs.values(), listing.tags
    found = _run_jobs(run[0], entry, jobs, client.skew)
    newer = newer_run(entry, others, tags)
    # A run must not be cancelled if the check before its re-run is going to fail.
    if entry.id not in listing.runs and not found.conclusion:
        async with client.in_bulk:
            newer = await _newer_run(client, run[0], entry, tags, fresh=False)
    return replace(found, event=event_of(entry, others, tags), newer=newer)


def _run_jobs(repository: str, run: RunEntry, jobs: Sequence[JobEntry], skew: float | None) -> RunJobs:
    conclusion = (run.conclusion or "completed") if run.status == "completed" else ""
    found = tuple(jobs_of(repository, run, jobs, skew))
    return RunJobs(
        repository,
        run.id,
        found,
        conclusion,
        run.run_attempt,
        event=clean(run.event),
        workflow=run.path,
        commit=run.head_sha,
    )


def _created_at(job: JobEntry, run: RunEntry) -> datetime:
    """Return when a job was created; for a re-run's copy, when its run was, so that it does not look like a new job."""
    return run.created_at if job.created_at is None or is_copy(job.created_at, job.started_at) else job.created_at


def jobs_of(repository: str, run: RunEntry, found: Sequence[JobEntry], skew: float | None) -> list[Job]:
    """Return the jobs of a run as model values, with their times by our clock."""
    begun, running = any(job.begun for job in found), sum(job.status == "in_progress" for job in found)
    return [
        Job(
            id=job.id,
            run_id=run.id,
            repository=repository,
            name=job.name,
            status=job.status,
            labels=tuple(job.labels),
            created_at=by_our_clock(_created_at(job, run), skew),
            run_created_at=by_our_clock(run.created_at, skew),
            run_changed_at=by_our_clock(run.updated_at, skew) if run.updated_at else 0.0,
            begun=begun,
            running=running - (job.status == "in_progress"),
            group=job.runner_group_name or "",
            url=job.html_url or "",
            runner=job.runner_name or "",
            # GitHub sets it for a queued job too, to the time of its creation.
            started_at=by_our_clock(job.started_at, skew) if job.started_at and job.begun else None,
            completed_at=by_our_clock(job.completed_at, skew) if job.completed_at else None,
            conclusion=job.conclusion or "",
        )
        for job in found
    ]
