"""Group queued jobs by their ``runs-on``, to find those that not every member of their pool can take.

GitHub's API shows a job's labels, but not a runner group in its ``runs-on``. A job without labels names only a group,
which is taken to be the one in which the same job of that repository ran last.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence

from monitor.model.fleet import GateStrategy, Member, Pool
from monitor.model.github import FurtherLabels, JobKind, JobRouting, QueuedJobs, folded
from monitor.observe.github.queue.polled import JobStarts, WaitingJob, oldest_first, queued_jobs

MOST_KINDS = 100
"""Most kinds in one observation; those with the oldest jobs are kept."""


class JobKinds:
    """The queued jobs of one poll by kind.

    Attributes:
        kinds: as ``GitHubObservation.kinds``; ``member_queues`` likewise.
    """

    def __init__(
        self,
        waiting: Iterable[WaitingJob],
        pools: Sequence[Pool],
        labels: FurtherLabels,
        routing: JobRouting,
        starts: JobStarts,
    ) -> None:
        self._pools = {pool.name: pool for pool in pools}
        self._labels, self._routing, self._starts = labels, routing, starts
        self._jobs: dict[tuple[frozenset[str], str], list[WaitingJob]] = defaultdict(list)
        for job in oldest_first(waiting):
            self._jobs[folded(job.labels), job.group].append(job)
        self._takers = {key: self._members_for(*key) for key in self._jobs}
        kinds = (self._kind(*key) for key in self._jobs)
        self.kinds = tuple(kind for kind in kinds if kind is not None)[:MOST_KINDS]
        restricted = {name for kind in self.kinds if kind.restricted for name in kind.members}
        affected = (pool for pool in pools if restricted and any(one.name in restricted for one in pool.members))
        self.member_queues = {member.name: self._queue(member) for pool in affected for member in pool.members}

    def _members_for(self, labels: frozenset[str], group: str) -> list[Member]:
        """Return the members that can take a job. A member with unknown labels is treated like the rest of its pool."""
        if not labels:
            members = (member for pool in self._pools.values() for member in pool.members)
            return [member for member in members if group and member.gate.group.casefold() == group]
        candidates = self._routing.candidates(labels)
        return [
            member
            for name in sorted(candidates.pools)
            for member in self._pools[name].members
            if member.scale_set in candidates.fit and self._has_labels(member, labels)
        ]

    def _has_labels(self, member: Member, labels: frozenset[str]) -> bool:
        own = self._labels.get(member.name)
        return own is None or _further(member, labels) <= own

    def _kind(self, labels: frozenset[str], group: str) -> JobKind | None:
        """Return the jobs with this ``runs-on``; None unless they are restricted or untried."""
        takers = self._takers[labels, group]
        if not takers and (labels or group):
            return None  # they are for other runners
        untried = [one for one in takers if not self._starts.has_run(one.gate.group, _further(one, labels))]
        restricted = not labels or self._restricted(takers)
        if not restricted and not untried:
            return None
        return JobKind(
            labels=tuple(sorted(labels)),
            members=tuple(member.name for member in takers),
            jobs=queued_jobs("", self._jobs[labels, group]),
            restricted=restricted,
            untried=tuple(member.name for member in untried),
        )

    def _restricted(self, takers: Sequence[Member]) -> bool:
        """Return whether these are only some members of one pool. Jobs that use a variable always name one member."""
        pool = self._pools[takers[0].pool]
        if any(member.pool != pool.name for member in takers) or takers[0].gate.strategy is _BY_VARIABLE:
            return False
        return len(takers) < len(pool.members)

    def _queue(self, member: Member) -> QueuedJobs:
        """Return the jobs that a member can take. A job without labels counts only if no other pool may take it."""
        jobs = [
            job
            for (labels, group), takers in self._takers.items()
            if member in takers and (labels or len({taker.pool for taker in takers}) == 1)
            for job in self._jobs[labels, group]
        ]
        return queued_jobs(member.scale_set, sorted(jobs), self._routing)


_BY_VARIABLE = GateStrategy.RUNS_ON_VARIABLE


def _further(member: Member, labels: frozenset[str]) -> frozenset[str]:
    """Return the labels other than the name of a member's scale set."""
    return labels - {member.scale_set.casefold()}
