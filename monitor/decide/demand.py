"""Track the runners that each member's cluster wants, as evidence of which member a queued job is assigned to."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from monitor.assess.stranding import Demand
from monitor.model.fleet import Delays, Member
from monitor.model.github import GitHubObservation
from monitor.model.kubernetes import ClusterObservation, RunnerSet, ScaleSet


@dataclass(frozen=True, slots=True)
class DemandRecord:
    """What the readings of a member's cluster have shown so far.

    Attributes:
        demand: the newest reading.
        scale_sets: namespace and name of its AutoscalingRunnerSets.
        wanted: the runners that its listener has asked for.
        kept_up: it has started every job that it was assigned before this time.
        assigned_at: when its listener last asked for more runners.
    """

    demand: Demand
    scale_sets: tuple[tuple[str, str], ...] = ()
    wanted: int = 0
    kept_up: float | None = None
    assigned_at: float | None = None


def readings(
    members: Sequence[Member], seen: ClusterObservation, github: Mapping[str, GitHubObservation]
) -> Iterator[tuple[Member, DemandRecord]]:
    """Yield the demand of each member that an observation of its cluster shows."""
    if seen.scale_sets is None or seen.runner_sets is None:
        return
    by_name: dict[str, list[ScaleSet]] = defaultdict(list)
    for scale_set in seen.scale_sets:
        by_name[scale_set.scale_set_name.casefold()].append(scale_set)
    by_owner: dict[tuple[str, str], list[RunnerSet]] = defaultdict(list)
    for runner_set in seen.runner_sets:
        by_owner[runner_set.namespace, runner_set.scale_set].append(runner_set)
    for member in members:
        named = [one for one in by_name[member.scale_set.casefold()] if member.namespace in {"", one.namespace}]
        own = [one for one in named if one.runner_group.casefold() == member.gate.group.casefold()] or named
        keys = tuple((one.namespace, one.name) for one in own)
        if runner_sets := [runner_set for key in keys for runner_set in by_owner[key]]:
            demand = _demand(own, runner_sets, _group_busy(member, github), seen.at)
            yield member, DemandRecord(demand, keys, sum(one.desired for one in runner_sets))


def _group_busy(member: Member, github: Mapping[str, GitHubObservation]) -> int | None:
    seen = github.get(member.gate.connection)
    counts = (seen.runners or {}).get(member.gate.group) if seen else None
    return counts.working if counts else None


def _demand(
    scale_sets: Sequence[ScaleSet], runner_sets: Sequence[RunnerSet], group_busy: int | None, at: float
) -> Demand:
    """Return the demand; a listener asks for ``minRunners`` plus one runner per assigned job, up to ``maxRunners``."""
    current = [one for one in runner_sets if not one.deleting]
    desired, running = sum(one.desired for one in current), sum(one.running for one in current)
    warm = sum(one.min_runners for one in scale_sets)
    # ARC counts a runner as running before it has a job; GitHub's count is exact unless the group is shared.
    busy = running if group_busy is None else min(running, group_busy)
    full = any(one.max_runners is not None and desired >= one.max_runners for one in scale_sets)
    return Demand(at, max(0, desired - running, desired - warm - busy), busy, full)


def with_reading(
    before: DemandRecord | None,
    reading: DemandRecord,
    *,
    healthy: bool,
    serves: bool,
    started_at: float | None,
    delays: Delays,
) -> DemandRecord:
    """Return a member's record after another reading.

    Args:
        before: its record so far.
        reading: from ``readings``.
        healthy: whether the member looks healthy.
        serves: whether it should get jobs.
        started_at: when it last started a job.
        delays: of GitHub and ARC.
    """
    demand = reading.demand
    record = replace(before, demand=demand, scale_sets=reading.scale_sets, wanted=reading.wanted) if before else reading
    if before is not None and reading.wanted > before.wanted:
        record = replace(record, assigned_at=demand.at)
    if demand.waiting or demand.full or not serves:
        return record
    # A cluster whose listener hangs wants no runners either, so it takes a job start or a long healthy time as proof.
    proofs = [
        record.kept_up,
        started_at and min(demand.at, started_at) - delays.overtaken_by,
        demand.at - delays.unnoticed_for if healthy else None,
    ]
    return replace(record, kept_up=max(filter(None, proofs), default=None))
