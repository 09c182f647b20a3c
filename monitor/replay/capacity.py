"""Answer how much capacity a pool needs, by replaying its own jobs against other limits.

Advice is given only if a replay of today's settings agrees with what was measured.
"""

import math
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import accumulate
from typing import Final

from msgspec import structs

from monitor.model.capacity import (
    CapacityDoc,
    Declined,
    HelmValueDoc,
    MemberLimits,
    PredictionDoc,
    RegionLossDoc,
    Sufficiency,
    WaitingDoc,
)
from monitor.model.job_log import JobRow
from monitor.model.text import DAY, HOUR, MINUTE
from monitor.replay import capacity_wording as wording
from monitor.replay.queue import Pause, Replayed, Starts, Workload, no_pause, replay_queue
from monitor.replay.starts import arrivals_of, learn_starts, most_at_once, quantile

FEWEST_JOBS: Final = 200
FEWEST_DAYS: Final = 3
"""The least history for advice: jobs with a known queue time under today's settings, and the days that they span."""

TOLERANCE: Final = 0.25
"""Share by which the replay of today's settings may differ from the measured waiting."""

MARGIN: Final = 1.25
"""Factor on the smallest limit that met the objective. In real traffic, later weeks needed up to a quarter more."""

_JOBS_FOR_A_GUESS: Final = 7000

_JOBS_IN_A_DAY: Final = 20
"""Jobs from which a day's share on time means something."""


@dataclass(frozen=True, slots=True)
class Question:
    """A pool as it is today.

    Attributes:
        members: those that take jobs or could, in order of preference.
        within: seconds in which ``percent`` of the jobs should start.
        price: of a runner hour; 0 if there is none.
        outages: periods in which jobs waited for another reason than capacity.
    """

    pool: str
    members: Sequence[MemberLimits]
    within: float = 300.0
    percent: float = 95.0
    price: float = 0.0
    outages: Sequence[tuple[float, float]] = ()

    @property
    def active(self) -> list[MemberLimits]:
        """The members that take the jobs on an ordinary day."""
        return [member for member in self.members if member.active]

    def left_without(self, region: str) -> list[MemberLimits]:
        """Return the members that take the jobs after the loss of a region. A failover opens only one standby."""
        others = [member for member in self.members if member.region != region]
        return [member for member in others if member.active] or others[:1]


def capacity(
    rows: Sequence[JobRow], question: Question, pause: Pause = no_pause, *, only_losses: bool = False
) -> CapacityDoc:
    """Return the answer for a pool from its rows, oldest first. ``only_losses`` skips the other advice."""
    rows = [row for row in rows if row.started_at is not None and row.ended_at is not None]
    checked = list(_showing_today(rows, question, pause))
    times = [rows[number].at for number in checked]
    measured = CapacityDoc(
        pool=question.pool,
        since=min((row.at for row in rows), default=None),
        until=max((row.at for row in rows), default=None),
        jobs=len(rows),
        peak=_peak(rows),
        within=question.within,
        percent=question.percent,
        measured=_waiting([rows[number].wait or 0 for number in checked], question.within) if checked else None,
    )
    unread = [member.cluster for member in question.active if not member.known]
    if unread or not question.active or _limits(question.active)[1] == 0:
        return structs.replace(measured, declined=Declined.LIMITS_UNKNOWN, check=wording.limits_unknown(unread))
    seconds = max(times, default=0) - min(times, default=0)
    if measured.measured is None or len(checked) < FEWEST_JOBS or seconds < FEWEST_DAYS * DAY:
        check = wording.thin_history(len(rows), len(checked), seconds, FEWEST_JOBS, FEWEST_DAYS)
        return structs.replace(measured, declined=Declined.THIN_HISTORY, check=check)
    replays = Replays(rows, question, pause)
    today = replays.replay(replays.starts, *_limits(question.active))
    replayed = _waiting([today.waits[number] for number in checked], question.within)
    if not _agrees(measured.measured, replayed):
        check = wording.replay_differs(measured.measured, replayed)
        return structs.replace(measured, replayed=replayed, declined=Declined.REPLAY_DIFFERS, check=check)
    regions = dict.fromkeys(member.region for member in (*question.active, *question.members))
    losses = [_region_loss(replays, region) for region in regions]
    check = wording.replay_agrees(measured.measured, replayed)
    answer = structs.replace(measured, replayed=replayed, check=check, losses=losses)
    return answer if only_losses else _with_ordinary_day(answer, replays)


def _showing_today(rows: Sequence[JobRow], question: Question, pause: Pause) -> Iterator[int]:
    """Yield the numbers of the rows whose queue time is known, and was the result of today's settings."""
    members, outages = {member.cluster: member for member in question.members}, sorted(question.outages)
    latest_end = [-math.inf, *accumulate((until for _, until in outages), max)]
    for number, row in enumerate(rows):
        if number % 500 == 0:
            pause()
        if row.queued_at is None or row.started_at is None:
            continue
        # Of the outages that began before the job started, one lasted until after it was queued.
        in_outage = latest_end[bisect_left(outages, (row.started_at,))] > row.queued_at
        if not in_outage and _ran_as_today(row, members.get(row.cluster)):
            yield number


def _ran_as_today(row: JobRow, member: MemberLimits | None) -> bool:
    """Return whether a job ran in an active cluster, with the limits that it has now."""
    if member is None:
        return not row.cluster  # GitHub's history doesn't always show the cluster
    recorded = row.min_runners is not None and member.known
    changed = recorded and (row.min_runners, row.max_runners) != (member.min_runners, member.max_runners)
    return member.active and not changed


def _agrees(measured: WaitingDoc, replayed: WaitingDoc) -> bool:
    """Return whether both the total wait and the share of late jobs are close. The first alone may be luck."""
    # Times have whole seconds, so a mean of 1 s and one of 2 s can't be told apart.
    total = abs(replayed.mean - measured.mean) <= max(TOLERANCE * measured.mean, 1.0)
    late = abs(replayed.on_time - measured.on_time) <= max(TOLERANCE * (100 - measured.on_time), 2.0)
    return total and late


def _peak(rows: Sequence[JobRow]) -> int:
    return most_at_once((row.started_at, row.ended_at) for row in rows if row.started_at and row.ended_at)


def _limits(members: Sequence[MemberLimits]) -> tuple[int, int | None]:
    """Return the sums of ``minRunners`` and ``maxRunners``. The members are replayed as one queue."""
    limits = [member.max_runners for member in members if member.max_runners is not None]
    return sum(member.min_runners for member in members), sum(limits) if len(limits) == len(members) else None


def _waiting(waits: Sequence[float], within: float) -> WaitingDoc:
    total, on_time = sum(waits), sum(wait <= within for wait in waits)
    return WaitingDoc(
        jobs=len(waits),
        job_minutes=round(total / MINUTE, 1),
        mean=round(total / len(waits), 1),
        p95=round(quantile(waits, 0.95)),
        on_time=_percent(on_time, len(waits)),
    )


def _percent(part: int, whole: int) -> float:
    """Return a percentage, rounded down so that a miss never looks like a hit."""
    return math.floor(1000 * part / whole) / 10


class Replays:
    """Replays one pool's jobs, and remembers the predictions."""

    def __init__(self, rows: Sequence[JobRow], question: Question, pause: Pause = no_pause) -> None:
        self.rows, self.question, self._pause = rows, question, pause
        usual_wait = quantile((wait for row in rows if (wait := row.wait) is not None), 0.5)
        self._workload = Workload(arrivals_of(rows, usual_wait), pause)
        self._predictions: dict[tuple[Starts, int, int | None], tuple[PredictionDoc, int]] = {}
        self._newest = (
            Replays(rows[-_JOBS_FOR_A_GUESS:], question, pause) if len(rows) > 3 * _JOBS_FOR_A_GUESS else None
        )

    @cached_property
    def starts(self) -> Starts:
        """How runners start in the active clusters."""
        active = self.question.active
        return self._learned(active) or learn_starts(self.rows, *_limits(active), self._pause)

    def starts_in(self, members: Sequence[MemberLimits]) -> Starts:
        """Return how runners start in these clusters.

        Those with too few jobs are taken to have the same kind of nodes as the active ones, but to begin without any.
        """
        if members == self.question.active:
            return self.starts
        return self._learned(members) or replace(self.starts, kept_nodes=0)

    def _learned(self, members: Sequence[MemberLimits]) -> Starts | None:
        clusters = {member.cluster for member in members}
        own = [row for row in self.rows if row.cluster in clusters and row.wait is not None]
        return learn_starts(own, *_limits(members), self._pause) if len(own) >= FEWEST_JOBS else None

    def replay(self, starts: Starts, min_runners: int, max_runners: int | None) -> Replayed:
        """Return the wait of each job."""
        return replay_queue(self._workload, starts, min_runners, max_runners, self._pause)

    def predict(self, starts: Starts, min_runners: int, max_runners: int | None) -> PredictionDoc:
        """Return the figures of a replay."""
        return self._remembered(starts, min_runners, max_runners)[0]

    def most_wanted(self, starts: Starts, min_runners: int) -> int:
        """Return the most runners that would be up at once without a limit."""
        return self._remembered(starts, min_runners, None)[1]

    def smallest_limit(self, starts: Starts, min_runners: int) -> int | None:
        """Return the lowest ``maxRunners`` that meets the objective; None if none does."""
        if not self.predict(starts, min_runners, None).met:
            return None

        def meets(limit: int) -> bool:
            return self.predict(starts, min_runners, limit).met

        low, high = max(1, min_runners), self.most_wanted(starts, min_runners)
        # In a long history each replay takes a second. So the newest jobs give a guess, and the search begins there.
        if self._newest is not None and (guess := self._newest.smallest_limit(starts, min_runners)) is not None:
            step = 1
            while low <= guess < high:
                if meets(guess):
                    high, guess = guess, guess - step
                else:
                    low, guess = guess + 1, guess + step
                step *= 2
        return low + bisect_left(range(low, high), True, key=meets)

    def _remembered(self, starts: Starts, min_runners: int, max_runners: int | None) -> tuple[PredictionDoc, int]:
        key = starts, min_runners, max_runners
        if key not in self._predictions:
            replayed, question = self.replay(*key), self.question
            waiting, hours = _waiting(replayed.waits, question.within), replayed.runner_seconds / HOUR
            self._pause()
            prediction = PredictionDoc(
                min_runners=min_runners,
                max_runners=max_runners,
                current=False,
                waiting=waiting,
                met=waiting.on_time >= question.percent,
                worst_day=self._worst_day(replayed.waits),
                runner_hours=round(hours, 1),
                cost=round(hours * question.price, 2) if question.price else None,
            )
            self._predictions[key] = prediction, replayed.most_runners
        return self._predictions[key]

    def _worst_day(self, waits: Sequence[float]) -> float | None:
        days = [int(arrival.queued_at) // DAY for arrival in self._workload.arrivals]
        late = Counter(day for day, wait in zip(days, waits, strict=True) if wait > self.question.within)
        shares = (_percent(jobs - late[day], jobs) for day, jobs in Counter(days).items() if jobs >= _JOBS_IN_A_DAY)
        return min(shares, default=None)


def _region_loss(replays: Replays, region: str) -> RegionLossDoc:
    """Return whether the clusters that are left after the loss of a region would carry all jobs."""
    left = replays.question.left_without(region)
    clusters, (min_runners, limit) = [member.cluster for member in left], _limits(left)
    starts = replays.starts_in(left)
    smallest = replays.smallest_limit(starts, min_runners)
    needed = _with_margin(smallest)
    verdict = _sufficiency(left, smallest, needed)
    options = []
    if verdict not in {Sufficiency.NO_OTHER_REGION, Sufficiency.UNKNOWN} and limit != 0:
        options.append(structs.replace(replays.predict(starts, min_runners, limit), current=True))
    if smallest is not None and needed is not None and verdict is not Sufficiency.ENOUGH:
        higher = sorted(other for other in {smallest, needed} if other > (limit or 0))
        options += [replays.predict(starts, min_runners, other) for other in higher]
    if left == replays.question.active:  # only a standby is lost, so this is the table for an ordinary day
        options = []
    most_seen = _peak([row for row in replays.rows if row.cluster in clusters])
    known_limit = limit if left and verdict is not Sufficiency.UNKNOWN else None
    loss = RegionLossDoc(region, clusters, verdict, known_limit, needed, most_seen, options)
    question = replays.question
    sentence = wording.region_loss(loss, question.members, question.within, question.percent)
    return structs.replace(loss, sentence=sentence)


def _with_margin(smallest: int | None) -> int | None:
    return None if smallest is None else math.floor(MARGIN * smallest + 0.5)


def _sufficiency(left: Sequence[MemberLimits], smallest: int | None, needed: int | None) -> Sufficiency:
    limit = _limits(left)[1]
    if not left:
        return Sufficiency.NO_OTHER_REGION
    if not all(member.known for member in left):
        return Sufficiency.UNKNOWN
    if smallest is None or needed is None:
        return Sufficiency.SLOW_STARTS
    if limit is None or limit >= needed:
        return Sufficiency.ENOUGH
    return Sufficiency.TIGHT if limit >= smallest else Sufficiency.TOO_SMALL


def _with_ordinary_day(answer: CapacityDoc, replays: Replays) -> CapacityDoc:
    """Add what other limits would do for the active clusters, and the values to set."""
    question, starts = replays.question, replays.starts
    min_runners, limit = _limits(question.active)
    today = structs.replace(replays.predict(starts, min_runners, limit), current=True)
    needed = _with_margin(replays.smallest_limit(starts, min_runners))
    higher = _higher_limits(limit, needed, replays.most_wanted(starts, min_runners))
    limits = [today, *(replays.predict(starts, min_runners, other) for other in higher)]
    warm = [
        today if other == min_runners else replays.predict(starts, other, limit)
        for other in _warm_choices(min_runners, min(answer.peak, limit or answer.peak))
    ]
    values = list(_values(question, answer.losses, needed, warm))
    return structs.replace(
        answer,
        limits=limits,
        limits_sentence=wording.higher_limit(limits, needed),
        warm=warm,
        warm_sentence=wording.warm_runners(warm, starts, nodes_seen=any(row.node for row in replays.rows)),
        values=values,
        warning=wording.interruption(values, question.members),
    )


def _higher_limits(limit: int | None, needed: int | None, most_wanted: int) -> list[int]:
    """Return the limits above today's that are worth showing: the needed one, half as much again, and no queue."""
    if limit is None:
        return []
    choices = {needed or 0, min(round(1.5 * limit), most_wanted), most_wanted}
    return sorted(choice for choice in choices if choice > limit)


def _warm_choices(current: int, peak: int) -> list[int]:
    """Return values of ``minRunners`` that suit a pool's size: 0, 1, 4 and 10 for a peak of 21 jobs."""
    return sorted({0, current, max(1, peak // 20), max(1, peak // 5), max(1, peak // 2)})


def _values(
    question: Question, losses: Sequence[RegionLossDoc], needed: int | None, warm: Sequence[PredictionDoc]
) -> Iterator[HelmValueDoc]:
    """Yield the values that the objective needs: for each cluster, the highest that any case asks for."""
    cases = [(question.active, needed, wording.FOR_THE_OBJECTIVE)]
    cases += [(question.left_without(loss.region), loss.needed, wording.for_loss(loss.region)) for loss in losses]
    highest: dict[str, HelmValueDoc] = {}
    for members, total, reason in cases:
        limit = _limits(members)[1]
        if total is None or limit is None or limit >= total or not all(member.known for member in members):
            continue
        for member in members:
            value = (member.max_runners or 0) + math.ceil((total - limit) / len(members))
            if member.cluster not in highest or value > highest[member.cluster].value:
                highest[member.cluster] = HelmValueDoc(member.cluster, "maxRunners", value, reason)
    yield from highest.values()
    # Warm runners cost money, so they are suggested only if no limit meets the objective.
    if needed is None and (enough := next((option for option in warm if option.met), None)) is not None:
        each = math.ceil(enough.min_runners / len(question.active))
        yield from (HelmValueDoc(one.cluster, "minRunners", each, wording.FOR_THE_OBJECTIVE) for one in question.active)
