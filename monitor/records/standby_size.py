"""Find out whether the clusters that are left after a failure allow enough runners for a pool's jobs."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from monitor.model.capacity import MemberLimits, RegionLossDoc, Sufficiency
from monitor.model.flow import Flow
from monitor.model.shortfall import Shortfall
from monitor.model.status import Takeover, TakeoverOutcome
from monitor.model.text import listed
from monitor.replay.capacity import Question


def by_failure(question: Question) -> Question:
    """Return the question with each cluster as a region of its own, if all of them are in the same one."""
    if len({member.region for member in question.members}) > 1:
        return question
    return replace(question, members=[replace(member, region=member.cluster) for member in question.members])


def peak_of(flows: Sequence[Flow]) -> int:
    """Return the most runners that a pool is known to have needed at once. Its members' own peaks may not coincide."""
    return max([sum(flow.running or 0 for flow in flows), *(flow.peak for flow in flows)])


def limited_standbys(question: Question) -> Iterator[tuple[str, tuple[str, ...], int]]:
    """Yield each active region with the clusters that replace it and their limit, if that is known. Smallest first."""
    question, found = by_failure(question), []
    for region in dict.fromkeys(member.region for member in question.active):
        left = question.left_without(region)
        # A limit of 0 is reported elsewhere, as a standby that is not ready.
        if all(member.known for member in left) and (limit := _limit(left)):
            found.append((region, tuple(member.cluster for member in left), limit))
    yield from sorted(found, key=lambda standby: standby[2])


def shortfall(question: Question, peak: int, losses: Sequence[RegionLossDoc] = ()) -> Shortfall | None:
    """Return the worst shortfall of a pool; None if none is known.

    Args:
        question: the pool.
        peak: the most runners that it has needed at once. It decides only where no replay does.
        losses: the results of a replay that has passed its check.
    """
    for region, clusters, limit in limited_standbys(question):
        loss = next((loss for loss in losses if (tuple(loss.clusters), loss.max_runners) == (clusters, limit)), None)
        if loss is not None and loss.verdict in {Sufficiency.ENOUGH, Sufficiency.TIGHT}:
            continue
        if loss is not None and loss.verdict == Sufficiency.TOO_SMALL and loss.needed is not None:
            return Shortfall(question.pool, region, clusters, limit, loss.needed, replayed=True)
        if peak > limit:
            return Shortfall(question.pool, region, clusters, limit, peak)
    return None


def smaller_standby(question: Question) -> str:
    """Return a sentence if a standby allows fewer runners than the region that it replaces; else an empty text.

    That is all that a single look at a quiet pool can show.
    """
    for region, clusters, limit in limited_standbys(question):
        lost = _limit([member for member in by_failure(question).active if member.region == region and member.known])
        if lost is None or lost > limit:
            return (
                f"{question.pool} may queue at peaks if {region} fails. maxRunners is {limit} in {listed(clusters)}, "
                f"but {'unlimited' if lost is None else lost} in {region}."
            )
    return ""


def with_shortfalls(takeovers: Mapping[str, Takeover], shortfalls: Mapping[str, Shortfall]) -> Mapping[str, Takeover]:
    """Return the answers to "if it fails now", each with the shortfall of the clusters that take over."""
    return {
        name: _with_shortfall(takeover, shortfalls[name]) if name in shortfalls else takeover
        for name, takeover in takeovers.items()
    }


def _with_shortfall(takeover: Takeover, short: Shortfall) -> Takeover:
    if takeover.outcome is TakeoverOutcome.OTHERS:
        # Any of several active regions may fail, and the answer is about the worst.
        what = f"{listed(short.clusters)} will keep running jobs. However, {short.effect}"
        return replace(takeover, fails=short.fails, target=short.clusters, what=what, remedy=short.remedy)
    if set(takeover.target).isdisjoint(short.clusters):
        return takeover
    return replace(
        takeover, what=f"{takeover.what}. After a failover, {short.effect}", remedy=takeover.remedy or short.remedy
    )


def _limit(members: Sequence[MemberLimits]) -> int | None:
    """Return the sum of ``maxRunners``; None if a member has no limit."""
    limits = [member.max_runners for member in members if member.max_runners is not None]
    return sum(limits) if len(limits) == len(members) else None
