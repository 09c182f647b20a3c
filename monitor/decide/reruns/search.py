"""Decide when to search for the jobs that a switch has left stranded, and what to store of them."""

from collections.abc import Collection, Sequence
from dataclasses import replace

from monitor.decide.reruns.evidence import StrandingEvidence, step_times
from monitor.model.fleet import Member
from monitor.model.github import Run
from monitor.model.switch import Course, Intent, LeftBehind, Outcome, StepAction, StrandedJob, SwitchKind

TOO_SOON = "More jobs may become stranded, because GitHub can keep assigning jobs to a scale set just after it closes."

MOST_JOBS = 50
"""Most stranded jobs stored with a switch; further ones are only counted."""

MOST_LINES = 10
"""Most lines on unknown data; further ones are only counted."""

RETRIED_FOR = 3600.0
"""Seconds after a switch for which repositories that could not be read are tried again."""

LONGEST_INTERVAL = 60.0
"""Most seconds between two searches, so that a job which was re-run is not reported as stranded for long."""

STORED_EVERY = 60.0
"""Seconds after which the result of a search is stored although it has not changed."""


def strands(intent: Intent) -> bool:
    """Return whether a switch may have left stranded jobs, because it has closed a member that was given jobs."""
    if not shut_members(intent) or intent.outcome in {Outcome.ROLLED_BACK, Outcome.ABANDONED}:
        return False
    if intent.course is Course.VISIT:
        return intent.outcome is Outcome.INCOMPLETE
    return not intent.kind.routine or intent.swallowed or intent.kind is SwitchKind.SHED or intent.stranded is not None


def shut_members(intent: Intent) -> frozenset[str]:
    """Return names of the members that a switch has closed."""
    finished = intent.finished
    shut = (step.members for step in intent.steps if step.action is StepAction.SHUT and step.name in finished)
    return frozenset(name for members in shut for name in members)


def closed_at(intent: Intent, evidence: StrandingEvidence) -> float:
    """Return when a switch closed its last gate, or when one of its fences was last re-imposed."""
    times = (at for name in shut_members(intent) for at in step_times(intent, StepAction.SHUT, name))
    return max(intent.created_at, *times, *map(evidence.closed_again_at, members_of(intent, evidence)), 0.0)


def members_of(intent: Intent, evidence: StrandingEvidence) -> list[Member]:
    """Return the members that a switch has closed, as far as they are still configured."""
    names, pools = shut_members(intent), evidence.fleet.pools
    return [member for pool in intent.pools if pool in pools for member in pools[pool].members if member.name in names]


def assigned_until(intent: Intent, evidence: StrandingEvidence) -> float:
    """Return the last time at which GitHub may have assigned a job to a member that the switch has closed."""
    holders = (evidence.holding(member) for member in members_of(intent, evidence))
    own = (replace(holder, closed_at=closed_at(intent, evidence)) for holder in holders)
    # A member that is open again asks for runners because of that.
    ends = (replace(holder, assigned_at=None) if holder.serves else holder for holder in own)
    return max((holder.assigned_until(evidence.delays) for holder in ends), default=closed_at(intent, evidence))


def conclusive_at(intent: Intent, evidence: StrandingEvidence) -> float:
    """Return the time from which a search shows every job that the switch may have stranded."""
    return assigned_until(intent, evidence) + evidence.delays.demand_lag


def unsettled(intent: Intent, evidence: StrandingEvidence) -> bool:
    """Return whether a switch has stranded jobs, or may have some that were not found yet."""
    if not strands(intent):
        return intent.kind is SwitchKind.OVERFLOW_END and _kept_a_job(intent, evidence)
    last = intent.stranded
    if last is None or last.standing or last.undecided:
        return True
    return last.at < conclusive_at(intent, evidence) or (
        last.partial and last.at < closed_at(intent, evidence) + RETRIED_FOR
    )


def _kept_a_job(intent: Intent, evidence: StrandingEvidence) -> bool:
    """Return whether a healthy standby still has a waiting job long after its overflow ended.

    Overflows are frequent and should strand nothing, so only this starts a search. But GitHub does not document that an
    assigned job still starts once its group is closed.
    """
    if not evidence.fleet.thresholds.queue_age <= evidence.now - intent.created_at < RETRIED_FOR:
        return False
    holders, at = map(evidence.holding, members_of(intent, evidence)), closed_at(intent, evidence)
    return any(holder.closed_at == at and holder.demand and holder.demand.waiting for holder in holders)


def search_due(intent: Intent, evidence: StrandingEvidence, searched_at: float | None) -> bool:
    """Return whether to search for the jobs of an unsettled switch now.

    The first search follows the closing of the gate at once. The interval then grows with the age of the switch, up to
    ``LONGEST_INTERVAL``, but stays short while the daemon waits to re-run a job.
    """
    last, timing = intent.stranded, evidence.fleet.timing
    if last is None and searched_at is None:
        return True
    waits = last is not None and any(job.automatic or job.deferred for job in last.standing)
    longest = timing.poll if waits else min(LONGEST_INTERVAL, evidence.fleet.thresholds.queue_age)
    interval = min(max((evidence.now - closed_at(intent, evidence)) / 20, 2 * timing.cycle), longest)
    return evidence.now >= max(searched_at or 0.0, last.at if last else 0.0) + interval


def after_search(
    intent: Intent,
    found: Sequence[StrandedJob],
    unread: Collection[Run],
    unknown: Sequence[str],
    now: float,
    undecided: Collection[int] = (),
) -> LeftBehind:
    """Return the stranded jobs of a switch after another search.

    Args:
        intent: the switch.
        found: the jobs that are stranded now on the members that it closed.
        unread: runs that could not be read; their jobs keep their state.
        unknown: what could not be found out.
        now: time of the search.
        undecided: ids of the queued jobs that may be stranded, or may still start.
    """
    before = intent.stranded or LeftBehind(now)
    jobs = {job.id: _still(job, unread, undecided, now) for job in before.jobs} | {job.id: job for job in found}
    ranked = sorted(jobs.values(), key=lambda job: (job.freed_at is not None, job.superseded, job.since, job.id))
    kept, rest = ranked[:MOST_JOBS], ranked[MOST_JOBS:]
    lines = unknown[:MOST_LINES]
    if len(unknown) > len(lines):
        lines = [*lines, f"{len(unknown) - len(lines)} more not shown."]
    return LeftBehind(
        at=now,
        jobs=tuple(sorted(kept, key=lambda job: (job.since, job.id))),
        more=max(before.more, len(rest)),
        unknown=tuple(lines),
        unlisted=sum(job.freed_at is None and not job.superseded for job in rest),
        undecided=len(undecided),
    )


def worth_storing(before: LeftBehind | None, after: LeftBehind) -> bool:
    """Return whether the result of a search is new, or the stored one is stale."""
    return before is None or after.at - before.at >= STORED_EVERY or replace(after, at=before.at) != before


def _still(job: StrandedJob, unread: Collection[Run], undecided: Collection[int], now: float) -> StrandedJob:
    """Return a job that was not found again: no longer stranded, unless its run could not be read.

    An undecided one is still waiting, so it is freed again when it leaves the queue (scenario K35).
    """
    if (job.repository, job.run_id) in unread or (job.freed_at is not None and job.may_start == (job.id in undecided)):
        return job
    return replace(job, freed_at=now, may_start=job.id in undecided)
