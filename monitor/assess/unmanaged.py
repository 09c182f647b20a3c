"""Unmanaged scale sets that share a runner group with a pool, so that closing the group would stop them too."""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from monitor.assess.matching import NOTHING_READ, GitHubIndex, belongs, group_of
from monitor.assess.service import usual_wait
from monitor.assess.view import ClusterView, View
from monitor.model.fleet import GateStrategy, Member
from monitor.model.kubernetes import ScaleSet, owners_of
from monitor.model.verdict import Health, Subject, SubjectKind, UnmanagedScaleSet, Verdict

Group = tuple[str, str]
"""A connection, and the case-folded name of one of its runner groups."""


class _Installed(NamedTuple):
    """A scale set that a watched cluster has in a runner group which is a gate.

    Attributes:
        owner: the case-folded name of its AutoscalingRunnerSet, after which ARC names the runners.
        in_pool: a configured pool has a member with this group and scale set name.
    """

    group: Group
    owner: str
    in_pool: bool
    scale_set: UnmanagedScaleSet


def unmanaged(view: View, verdicts: Mapping[Subject, Verdict]) -> dict[Group, tuple[UnmanagedScaleSet, ...]]:
    """Return the scale sets that belong to no configured pool, by runner group, for the groups that are gates.

    For watched clusters all are known, idle or not. In other clusters, a scale set is known only once GitHub has listed
    one of its runners, which ARC names after the AutoscalingRunnerSet.
    """
    members = view.fleet.configured.members
    gates: dict[Group, Member] = {}
    for member in members:
        if member.gate.strategy is GateStrategy.RUNNER_GROUP_ACCESS:
            gates.setdefault(member.at_github[:2], member)
    owners: dict[Group, set[str]] = {group: set() for group in gates}
    outside_pools: dict[Group, dict[str, UnmanagedScaleSet]] = {group: {} for group in gates}
    for installed in _installed(view, verdicts, gates):
        owners[installed.group].add(installed.owner)
        if not installed.in_pool:
            outside_pools[installed.group].setdefault(installed.owner, installed.scale_set)
    named: dict[Group, set[str]] = {group: set() for group in gates}
    for member in members:
        if member.at_github[:2] in gates:
            named[member.at_github[:2]].add(member.at_github[2])
    index = {name: GitHubIndex.of(one.observation) for name, one in view.github.items()}
    found: dict[Group, tuple[UnmanagedScaleSet, ...]] = {}
    for group, member in gates.items():
        counts = index.get(member.gate.connection, NOTHING_READ).counts(member.gate.group)
        online = {owner for name in counts.versions for owner in owners_of(name)} if counts else set[str]()
        seen = view.memory.groups[group].owners if group in view.memory.groups else {}
        own = [
            UnmanagedScaleSet(one.name, one.cluster, healthy=one.healthy or owner in online)
            for owner, one in outside_pools[group].items()
        ]
        known = owners[group] | named[group]
        unknown = {owners_of(name)[0] for name in seen if known.isdisjoint(owners_of(name))}
        own += [UnmanagedScaleSet(owner, "", healthy=True) for owner in unknown]
        if own:
            found[group] = tuple(sorted(own, key=lambda one: (one.name, one.cluster)))
    return found


def _installed(view: View, verdicts: Mapping[Subject, Verdict], gates: Mapping[Group, Member]) -> Iterator[_Installed]:
    """Yield the scale sets that the watched clusters have in these runner groups."""
    # Several connections may have a runner group of the same name.
    gates_by_name: dict[str, list[Group]] = {}
    for connection, group_name in gates:
        gates_by_name.setdefault(group_name, []).append((connection, group_name))
    pool_members = {member.at_github for member in view.fleet.configured.members}

    for name, cluster in view.clusters.items():
        verdict = verdicts.get(Subject(SubjectKind.CLUSTER, name))
        cluster_works = verdict is not None and verdict.seen in {Health.HEALTHY, Health.DEGRADED}
        stuck = _stuck_scale_sets(cluster) - _just_starting(view, cluster)
        for scale_set in (holder.scale_set for holder in cluster.memory.inventory):
            title = scale_set.scale_set_name
            healthy = cluster_works and (scale_set.namespace, scale_set.name) not in stuck
            for group in _gates_of(scale_set, gates_by_name, gates):
                yield _Installed(
                    group,
                    owner=scale_set.name.casefold(),
                    in_pool=(*group, title.casefold()) in pool_members,
                    scale_set=UnmanagedScaleSet(title, name, healthy=healthy),
                )


def _gates_of(
    scale_set: ScaleSet, gates_by_name: Mapping[str, list[Group]], gates: Mapping[Group, Member]
) -> list[Group]:
    """Return the gates that have the name of a scale set's runner group, in its own organization or enterprise."""
    same_name = gates_by_name.get(group_of(scale_set).casefold(), [])
    return [group for group in same_name if belongs(scale_set.config_url, gates[group].gate)]


def _just_starting(view: View, cluster: ClusterView) -> set[tuple[str, str]]:
    """Return the scale sets in which no runner has waited for longer than usual, so that a pending one is normal."""
    censuses = cluster.observation.runner_census if cluster.observation else None
    usual_since = cluster.at - usual_wait(view.thresholds)
    return {
        (census.namespace, census.scale_set)
        for census in censuses or ()
        if not census.vanished and all(runner.since > usual_since for runner in census.waiting)
    }


def _stuck_scale_sets(cluster: ClusterView) -> set[tuple[str, str]]:
    """Return namespace and name of the scale sets that have pending runners and no running one."""
    runner_sets = cluster.observation.runner_sets if cluster.observation else None
    return {(one.namespace, one.scale_set) for one in runner_sets or () if one.pending and not one.running}
