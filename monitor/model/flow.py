"""Jobs that a member is asked to run: their outcome, their count, and how long runners take to start.

The counts come from counters that only grow, and start again at 0 with their process.

A runner on a warm node starts within seconds; one that needs a new node with a GPU takes minutes. ``pending_after``
is twice the usual time: longer than the default where starts are slow, shorter where none was slow for days.
"""

from bisect import bisect_left
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from enum import StrEnum
from functools import lru_cache
from itertools import accumulate, islice, pairwise, zip_longest
from math import ceil
from statistics import median_low
from typing import Final

from monitor.model.fleet import Thresholds
from monitor.model.losses import RunnerLoss
from monitor.model.service import Service
from monitor.model.signal import Path


class FlowState(StrEnum):
    """Whether a member's jobs run. The values are part of the API."""

    SERVES = "serves"
    PARTLY = "serves less than asked"
    STOPPED = "does not serve"
    IDLE = "nothing asked"
    UNKNOWN = "not known"


WAITS: Final = (10, 20, 30, 40, 60, 90, 120, 180, 300, 600, 1200, 3600, 86400)
"""Upper bounds of the queue time buckets, in seconds. ARC's listeners have the same bounds and more, and GitHub
cancels a job that has been queued for a day."""

MOST: Final = 0.9
"""Quantile of the queue time that ``JobCounts.start_within`` reports."""


def waited(seconds: float) -> tuple[int, ...]:
    """Return the histogram of one job with this queue time, as in ``JobCounts.waits``."""
    return (0,) * min(bisect_left(WAITS, seconds), len(WAITS) - 1) + (1,)


@dataclass(frozen=True, slots=True)
class JobCounts:
    """Jobs that a listener, or GitHub for a runner group, has counted, either cumulatively or within a window.

    Attributes:
        failed_seconds: total run time of the failed jobs.
        waits: started jobs by queue time, in the buckets of ``WAITS``, without trailing zeros; empty if unknown.
        failed_alike: failed ones that are known to belong to one repository.
    """

    started: int = 0
    succeeded: int = 0
    failed: int = 0
    failed_seconds: float = 0.0
    waits: tuple[int, ...] = ()
    failed_alike: int = field(default=0, compare=False)

    def __add__(self, more: "JobCounts") -> "JobCounts":
        if more is NO_JOBS:
            return self
        return JobCounts(
            self.started + more.started,
            self.succeeded + more.succeeded,
            self.failed + more.failed,
            self.failed_seconds + more.failed_seconds,
            tuple(one + other for one, other in zip_longest(self.waits, more.waits, fillvalue=0))
            if self.waits and more.waits
            else self.waits or more.waits,
            self.failed_alike + more.failed_alike,
        )

    def since(self, before: "JobCounts") -> "JobCounts":
        """Return what was counted after ``before``; the whole count if the counter was reset in between."""
        passed = self - before
        return self if min(passed.started, passed.succeeded, passed.failed, *passed.waits) < 0 else passed

    def __sub__(self, less: "JobCounts") -> "JobCounts":
        return JobCounts(
            self.started - less.started,
            self.succeeded - less.succeeded,
            self.failed - less.failed,
            self.failed_seconds - less.failed_seconds,
            tuple(one - other for one, other in zip_longest(self.waits, less.waits, fillvalue=0))
            if less.waits
            else self.waits,
            self.failed_alike - less.failed_alike,
        )

    @property
    def start_within(self) -> int | None:
        """Return the ``MOST`` quantile of the queue time in seconds; None if no queue time is known."""
        if not (jobs := sum(self.waits)):
            return None
        return next(bound for bound, begun in zip(WAITS, accumulate(self.waits), strict=False) if begun >= MOST * jobs)


WINDOW: Final = 900.0
"""Seconds over which jobs are counted."""

_STEP: Final = 60.0
"""Seconds between the marks from which a window may begin."""


SHORTEST: Final = 2 * _STEP
"""Shortest window in seconds for which a count is known."""


NO_JOBS: Final = JobCounts()

_WEEK: Final = 7 * 86400
_COARSE: Final = 2
"""One in this many marks of a tally is stored for later processes."""

Kept = tuple[int, ...]
"""Stored counts: the time when counting began, then the fields of ``JobCounts`` in order, without trailing zeros."""


@dataclass(frozen=True, slots=True)
class KeptTally:
    """A tally as it is stored: the jobs of the last window, in parts, and those of the last weeks."""

    recent: tuple[Kept, ...] = ()
    usual: tuple[Kept, ...] = ()

    def moved_back(self, seconds: int) -> "KeptTally":
        """Return the same counts, with each part that many seconds earlier."""
        recent, usual = (tuple((at - seconds, *rest) for at, *rest in parts) for parts in (self.recent, self.usual))
        return KeptTally(recent, usual)


def _kept(at: float, counts: JobCounts) -> Kept:
    numbers = [counts.started, counts.succeeded, counts.failed, round(counts.failed_seconds), *counts.waits]
    while numbers and not numbers[-1]:
        numbers.pop()
    return (int(at), *numbers)


def _read(kept: Kept) -> JobCounts:
    _, started, succeeded, failed, seconds, *waits = (*kept, *(0,) * (5 - len(kept)))
    return JobCounts(started, succeeded, failed, float(seconds), tuple(waits[: len(WAITS)]))


@dataclass(frozen=True, slots=True)
class Tally:
    """What a counter has counted since its first reading.

    Attributes:
        read: the counter as it was read last; None before the first reading.
        marks: ``total`` at some times of the last window, oldest first. What an earlier process counted is not part of
            ``total``, so its marks are below zero.
        week: what was counted since ``week_at``, with the earlier processes' part; ``week_before`` is that of the week
            before.
    """

    read: JobCounts | None = None
    total: JobCounts = NO_JOBS
    marks: tuple[tuple[float, JobCounts], ...] = ()
    week_at: int = 0
    week: JobCounts = NO_JOBS
    week_before: JobCounts = NO_JOBS

    def add(self, counted: JobCounts, at: float) -> "Tally":
        """Return the tally with one more reading; what was counted before the first one is not known to be recent."""
        if counted == self.read:
            return self
        more = NO_JOBS if self.read is None else counted.since(self.read)
        usual = counted if self.read is None and self.usual == NO_JOBS else more
        marks = tuple(mark for mark in self.marks if at - mark[0] <= WINDOW)
        if not marks or at - marks[-1][0] >= _STEP:
            marks = (*marks, (at, self.total))
        began, week, before = self.week_at, self.week, self.week_before
        if at - began >= _WEEK:
            began, week, before = int(at), NO_JOBS, week if at - began < 2 * _WEEK else NO_JOBS
        return Tally(counted, self.total + more, marks, began, week + usual, before)

    def recent(self, now: float, window: float = WINDOW) -> JobCounts | None:
        """Return the jobs of the last ``window`` seconds, ``WINDOW`` at most; None without a recent reading."""
        begin = next((total for at, total in self.marks if now - at <= window), None)
        if begin is None:
            return None if self.read is None else NO_JOBS
        return self.total.since(begin)

    @property
    def usual(self) -> JobCounts:
        """Return what was counted in the last week or two."""
        return self.week + self.week_before

    def window(self, now: float) -> float:
        """Return the seconds over which ``recent`` counts: less than ``WINDOW`` after the first reading."""
        return WINDOW if self.week_before != NO_JOBS else min(WINDOW, now - self.week_at)

    def kept(self, now: float) -> KeptTally:
        """Return the state to store for a later process."""
        if self is NOTHING_COUNTED:
            return NO_LEDGER.jobs
        marks = [mark for mark in self.marks if now - mark[0] <= WINDOW][::_COARSE]
        parts = [(at, after - before) for (at, before), (_, after) in pairwise([*marks, (now, self.total)])]
        weeks = [(self.week_at - _WEEK, self.week_before), (self.week_at, self.week)]
        recent, usual = (tuple(_kept(*one) for one in found if one[1] != NO_JOBS) for found in (parts, weeks))
        return KeptTally(recent, usual)

    @classmethod
    def resumed(cls, kept: KeptTally) -> "Tally":
        """Return the tally of a new process, which has not read the counter yet: it may have restarted."""
        newest_first = sorted(kept.recent, reverse=True)
        totals = accumulate(map(_read, newest_first), JobCounts.__sub__, initial=NO_JOBS)
        marks = [(float(part[0]), total) for part, total in zip(newest_first, islice(totals, 1, None), strict=True)]
        before, week = ((0,), (0,), *sorted(kept.usual))[-2:]
        return cls(None, NO_JOBS, tuple(reversed(marks)), week[0], _read(week), _read(before))


NOTHING_COUNTED: Final = Tally()


@dataclass(frozen=True, slots=True)
class Ledger:
    """A member's job counts, stored for the next process that takes over; the attributes are those of ``Flow``."""

    started_at: float | None = None
    jobs: KeptTally = KeptTally()
    listed: KeptTally = KeptTally()
    shared_queue: tuple[int, ...] = ()
    replaced_at: float = 0.0
    stalled_at: float = 0.0

    def moved_back(self, seconds: int) -> "Ledger":
        """Return the ledger with all its times that many seconds earlier. None and 0.0 mean "never", and stay."""
        return Ledger(
            self.started_at and self.started_at - seconds,
            self.jobs.moved_back(seconds),
            self.listed.moved_back(seconds),
            tuple(at - seconds for at in self.shared_queue),
            self.replaced_at and self.replaced_at - seconds,
            self.stalled_at and self.stalled_at - seconds,
        )


NO_LEDGER: Final = Ledger()


FAILED_WITHIN: Final = 600.0
"""Seconds after which GitHub has failed the job of a runner that is gone."""


@dataclass(frozen=True, slots=True)
class Outcomes:
    """How a member's newest jobs ended.

    Attributes:
        counted: the counter as it was read last.
        failures: jobs that have failed since one last succeeded, the newest at ``failed_at``.
        down_at: when the member's cluster was last seen to be down.
    """

    counted: JobCounts = NO_JOBS
    failures: int = 0
    failed_at: float = 0.0
    succeeded_at: float = 0.0
    down_at: float | None = None

    def add(self, counted: JobCounts, at: float) -> "Outcomes":
        """Return the outcomes with one more reading of the counter."""
        if counted is NO_JOBS or (counted.succeeded, counted.failed) == (self.counted.succeeded, self.counted.failed):
            return self
        more = counted.since(self.counted)
        if more.succeeded:
            return replace(self, counted=counted, failures=0, succeeded_at=at)
        # The jobs that were lost in an outage say nothing about the cluster that has recovered from it. GitHub fails
        # them later, and their runs may take longer still.
        if self.down_at is not None and at - self.down_at <= FAILED_WITHIN + WINDOW:
            return replace(self, counted=counted)
        return replace(self, counted=counted, failures=self.failures + more.failed, failed_at=at)

    def failing(self, now: float) -> bool:
        """Return whether several jobs failed, and none succeeded since or shortly before. That counts for a day."""
        return self.failures > 1 and self.failed_at - self.succeeded_at > WINDOW and now - self.failed_at < 86_400.0


@dataclass(frozen=True, slots=True)
class Backlog:
    """Jobs queued for a scale set. All numbers are lower bounds, and times are seconds.

    Attributes:
        source: where they were seen: the cluster, as desired runners that are missing, or GitHub's list of queued jobs.
        waited: queue time of the oldest.
        stalled_since: since when no job has started and no pod has made progress; ``stalled_for`` is the time from then
            until the reading.
        progressing: most of the missing runners are making progress: a node is being added or an image is being pulled.
        requested: False if the listener works, has room, and asks for no runner for them.
        missing: those of them for which the cluster wants a runner. Only these are certainly not another member's.
        missing_since: since when none of these runners has started or made progress.
        arrived_at: by when their jobs had arrived, oldest first, as far as the runners' ages show that.
        jobless: runners come up for them, but take no job.
        doubted: those runners only stay idle, so the listener's count of jobs may just be too high. ``count`` then has
            only the jobs that have arrived during the stall, and may be 0.
    """

    source: Path
    count: int
    waited: float
    stalled_since: float
    stalled_for: float
    progressing: bool = False
    requested: bool = True
    missing: int = 0
    missing_since: float = 0.0
    arrived_at: tuple[float, ...] = ()
    jobless: bool = False
    doubted: bool = False


def at_limit(wanted: int, limit: int | None) -> bool:
    """Return whether a listener asks for as many runners as ``maxRunners`` allows."""
    return limit is not None and wanted >= limit


@dataclass(frozen=True, slots=True)
class Demand:
    """The runners that a member's cluster wanted at one time.

    Attributes:
        waiting: most jobs that were assigned to it and had not started.
        busy: number of runners that had a job.
        full: whether it wanted as many runners as ``maxRunners`` allows, so that more jobs may be queued at GitHub.
        wanted: the runners that its listener had asked for.
        lost: runners that GitHub lists as offline, although they have a job.
    """

    at: float
    waiting: int
    busy: int = 0
    full: bool = False
    wanted: int = 0
    lost: int = 0

    @classmethod
    def of(cls, at: float, wanted: int, running: int, busy: int | None, *, warm: int, limit: int | None) -> "Demand":
        """Return the demand. A listener asks for the ``warm`` runners plus one for each job, up to the ``limit``.

        ARC counts a runner as running before it has a job; ``busy`` is another source's count of those with one.
        """
        busy = running if busy is None else min(running, busy)
        waiting = max(0, wanted - running, wanted - warm - busy)
        return cls(at, waiting, busy, at_limit(wanted, limit), wanted)


@dataclass(frozen=True, slots=True)
class Flow:
    """The flow of a member's jobs: queued, running and ended.

    Attributes:
        waiting: jobs queued for it; None if no source reports a value, as for every number here.
        oldest: queue time of the oldest of them, in seconds.
        running: jobs that run.
        started_at: when a job was last seen to start.
        worked_at: the same, or 0.0. While its cluster is unreachable, the starts of its whole runner group count.
        ended: jobs that started or ended within the last ``window`` seconds.
        jobs: the underlying counts.
        listed: jobs that started according to GitHub's lists of runners and jobs, which miss some.
        service: how the member serves its jobs; ``state`` is the coarser form that older clients read.
        limit: its ``maxRunners``; None if it has none, or that is unknown.
        peak: the most runners that it has wanted at once in the last day or two.
        kept_up_since: since when its service has been idle or serving without a break; None while it is not.
        untested: it has started no job since it stalled or its load was shed, which it last was at ``stalled_at``.
        behind_for: seconds for which it has not kept up recently.
        may_hide_late_jobs: it has long been at its limit, and no source shows the waiting jobs of all repositories.
        failing: its newest jobs have all failed; see ``Outcomes``.
        shared: its runner group has other scale sets, so that ``listed`` counts their jobs too.
        from_listener: ``jobs`` is the listener's count, whose waits begin when a job is assigned.
        backlog: the jobs that are known to be queued for it. ``waiting`` also has those that GitHub may never offer.
        queued: jobs that GitHub lists and that may be its own; ``queued_at`` as ``QueuedJobs.created``.
        shared_queue: when each job that GitHub lists for its labels was queued, also those of its peers and those
            that may never run. Of a long list it is a sample, and ``shared_count`` is the length.
        started_since_list: jobs that it has started, at least, since GitHub's list was read.
        surplus: missing runners that may stand for no queued job, because their job was lost or has just ended.
        demand: None if its cluster could not be read.
        installed_as: namespace and name of its AutoscalingRunnerSet; None likewise, or if there is none.
        at_quota: its queue is shrinking behind a ResourceQuota, which then limits it as ``maxRunners`` would.
        held: jobs that have a runner and wait for their own pod. They are part of ``backlog``, not of ``running``.
        losses: the runners that it has lost with their job in the last hours; ``losing`` if that keeps happening.
        lost_in_outage: when each runner went offline that lost its job while the cluster was down.
        blocked: when each unassigned job that only this member can take was queued, oldest first.
        needed: whether a job of the last day could go to this member, and not to every other one of its pool.
        replaced_at: when newer jobs took over the runners that were starting for cancelled ones.
        untaken: jobs for which its listener requests runners, and which no runner has taken yet, however briefly.
    """

    state: FlowState
    waiting: int | None = None
    oldest: float | None = None
    running: int | None = None
    started_at: float | None = None
    ended: JobCounts | None = None
    jobs: Tally = NOTHING_COUNTED
    listed: Tally = NOTHING_COUNTED
    window: float = 0.0
    service: Service = Service.UNKNOWN
    limit: int | None = None
    peak: int = 0
    kept_up_since: float | None = None
    shared: bool = False
    from_listener: bool = False
    untested: bool = False
    stalled_at: float = 0.0
    behind_for: float = 0.0
    may_hide_late_jobs: bool = False
    failing: bool = False
    backlog: Backlog | None = None
    queued: int | None = None
    queued_at: tuple[float, ...] = ()
    shared_queue: tuple[float, ...] = ()
    shared_count: int = 0
    started_since_list: int = 0
    surplus: int = 0
    demand: Demand | None = None
    installed_as: tuple[str, str] | None = None
    held: int = 0
    losses: tuple[RunnerLoss, ...] = ()
    at_quota: bool = False
    losing: bool = False
    lost_in_outage: tuple[float, ...] = ()
    blocked: tuple[float, ...] = ()
    needed: bool = False
    replaced_at: float = 0.0
    worked_at: float = 0.0
    untaken: int = 0

    def ledger(self, now: float) -> Ledger:
        """Return the state to store for a later process, with GitHub's listed jobs unless webhooks count the jobs."""
        jobs = self.jobs.kept(now)
        listed = KeptTally() if jobs.recent and not self.from_listener else self.listed.kept(now)
        queued_at = tuple(sorted(set(map(round, self.shared_queue))))
        replaced_at = self.replaced_at if self.backlog else 0.0
        return Ledger(self.started_at, jobs, listed, queued_at, replaced_at, self.stalled_at)


UNKNOWN_FLOW: Final = Flow(FlowState.UNKNOWN)


OFFLINE_WITHIN: Final = 90.0
"""Seconds for which GitHub may go on listing a dead runner as online."""

RECENT: Final = 120.0
"""Usual period of a ``Range`` in seconds: longer than runners take to start and register."""


@dataclass(frozen=True, slots=True)
class Range:
    """Lowest and highest value of a count over the last period or up to twice as long.

    Attributes:
        since: when the present period began.
        now: lowest and highest value in it.
        before: the same of the period before; None while there was none.
    """

    since: float
    now: tuple[int, int]
    before: tuple[int, int] | None = None

    def add(self, value: int, at: float, period: float) -> "Range":
        """Return the range with one more reading; a period lasts ``period`` seconds."""
        passed = at - self.since
        if passed >= period:
            return Range(at, (value, value), self.now if passed < 2 * period else None)
        low, high = self.now
        return self if low <= value <= high else Range(self.since, (min(low, value), max(high, value)), self.before)

    @property
    def low(self) -> int | None:
        """The lowest value; None until it is known for a whole period."""
        return None if self.before is None else min(self.now[0], self.before[0])

    @property
    def high(self) -> int:
        """The highest value so far."""
        return max(self.now[1], self.before[1] if self.before else 0)


def ranged(was: Range | None, value: int, at: float, period: float = RECENT) -> Range:
    """Return the range with one more reading; a new one if there was none."""
    return Range(at, (value, value)) if was is None else was.add(value, at, period)


QUARTER = 6 * 3600
"""Seconds of one entry. Only its slowest start is kept, so that a busy hour does not outweigh a quiet night."""

KEPT = 28
"""Entries that are kept: a week, or more where nights and weekends are quiet."""

STEP = 5
"""Seconds to which starts are rounded up; polls are further apart."""

USUAL_FROM = 3
"""Entries needed before the median counts as usual: an outage or two does not change it."""

SLOWEST_FROM = 12
"""Entries (at least three days) needed before the slowest start counts as the slowest to expect."""


@dataclass(frozen=True, slots=True)
class StartTimes:
    """The slowest start in each quarter of a day in which runners started.

    Attributes:
        quarter: number of the newest entry, counted from the epoch.
        slowest: seconds, oldest first.
        quickest: seconds of the quickest start that was ever seen; 0 if unknown.
        usual: median of the entries; None while there are too few.
        longest: 90th percentile of the entries; None while there are too few.
    """

    quarter: int = 0
    slowest: tuple[int, ...] = ()
    quickest: int = 0
    usual: int | None = field(init=False, compare=False, repr=False)
    longest: int | None = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        entries = self.slowest
        object.__setattr__(self, "usual", median_low(entries) if len(entries) >= USUAL_FROM else None)
        object.__setattr__(self, "longest", _percentile(entries) if len(entries) >= SLOWEST_FROM else None)

    def add(self, took: float, at: float, *, doubted: bool = False) -> "StartTimes":
        """Return the times with one more start, which took ``took`` seconds and ended at ``at``.

        A ``doubted`` one may have ended an outage. It changes no threshold until it has recurred on other days or at
        other times of the day, and so has become the median.
        """
        quarter, seconds = int(at // QUARTER), _rounded(took)
        quickest = self.quickest if doubted else min(seconds, self.quickest or min(self.slowest, default=seconds))
        if quarter != self.quarter:
            return StartTimes(quarter, (*self.slowest[1 - KEPT :], seconds), quickest)
        if seconds <= self.slowest[-1] and quickest == self.quickest:
            return self
        return StartTimes(quarter, (*self.slowest[:-1], max(seconds, self.slowest[-1])), quickest)


def _percentile(entries: tuple[int, ...]) -> int:
    return sorted(entries)[ceil(MOST * len(entries)) - 1]


def _rounded(took: float) -> int:
    return max(STEP, -int(-took // STEP) * STEP)


NO_STARTS = StartTimes()


MARGIN: Final = 2
QUICKEST: Final = 60.0
"""Shortest learned ``pending_after`` in seconds: four polls."""

SLOWEST: Final = 1200.0
"""Longest learned ``pending_after`` in seconds."""


def usual_start(starts: Iterable[StartTimes]) -> int | None:
    """Return the slowest usual start of these members, as a fallback for a pool member with too few starts."""
    return max((each.usual for each in starts if each.usual is not None), default=None)


def member_thresholds(general: Thresholds, starts: StartTimes, in_pool: int | None) -> Thresholds:
    """Return the thresholds of one member; ``in_pool`` is ``usual_start`` of its pool.

    On the first day, a runner that takes as long as the quickest start so far is not a symptom either. ``queue_age`` is
    not raised yet, because it is still unknown whether such queue times are normal.
    """
    usual = in_pool if starts.usual is None else starts.usual
    if not general.learn_starts:
        return general
    pending = general.pending_after
    if usual is None:
        pending = max(pending, min(MARGIN * starts.quickest, SLOWEST))
        return general if pending == general.pending_after else _with_pending(general, pending, general.queue_age)
    if MARGIN * usual > pending:
        pending = max(pending, min(MARGIN * usual, SLOWEST))
    elif starts.longest is not None:
        pending = min(pending, max(MARGIN * starts.longest, QUICKEST))
    return general if pending == general.pending_after else _with_pending(general, pending, pending)


@lru_cache(maxsize=512)
def _with_pending(general: Thresholds, pending: float, queue_age: float) -> Thresholds:
    """Return thresholds with this ``pending_after``, and ``queue_age`` if that is longer than the configured one."""
    return replace(
        general,
        pending_after=pending,
        serving_window=max(general.serving_window, pending),
        queue_age=max(general.queue_age, queue_age),
    )
