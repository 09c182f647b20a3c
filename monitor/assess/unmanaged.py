"""Unmanaged scale sets that share a runner group with a pool, so that closing the group would stop them too."""

from collections.abc import Iterator, Mapping

from monitor.assess.matching import NOTHING_READ, GitHubIndex, belongs, group_of
from monitor.assess.view import View
from monitor.model.fleet import GateStrategy, Member
from monitor.model.kubernetes import owners_of
from monitor.model.verdict import Health, Subject, SubjectKind, UnmanagedScaleSet, Verdict

Group = tuple[str, str]
"""A connection, and the case-folded name of one of its runner groups."""


def unmanaged(view: View, verdicts: Mapping[Subject, Verdict]) -> dict[Group, tuple[UnmanagedScaleSet, ...]]:
    """Return the scale sets that belong to no pool, by runner group, for the groups that are gates.

    For watched clusters all are known, idle or not. In other clusters, a scale set is known only once GitHub has listed
    one of its runners, which ARC names after the AutoscalingRunnerSet.
    """
    gates: dict[Group, Member] = {}
    for member in view.fleet.members:
        if member.gate.strategy is GateStrategy.RUNNER_GROUP_ACCESS:
            gates.setdefault(member.at_github[:2], member)
    installed: dict[Group, dict[str, UnmanagedScaleSet | None]] = {group: {} for group in gates}
    for group, scale_set, owner in _installed(view, verdicts, gates):
        if installed[group].get(owner) is None:
            installed[group][owner] = scale_set
    named: dict[Group, set[str]] = {group: set() for group in gates}
    for member in view.fleet.members:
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
            for owner, one in installed[group].items()
            if one is not None
        ]
        known = installed[group].keys() | named[group]
        unknown = {owners_of(name)[0] for name in seen if known.isdisjoint(owners_of(name))}
        own += [UnmanagedScaleSet(owner, "", healthy=True) for owner in unknown]
        if own:
            found[group] = tuple(sorted(own, key=lambda one: (one.name, one.cluster)))
    return found


def _installed(
    view: View, verdicts: Mapping[Subject, Verdict], gates: Mapping[Group, Member]
) -> Iterator[tuple[Group, UnmanagedScaleSet | None, str]]:
    """Yield the scale sets of the clusters in these groups, with their object's name; None for those of a pool."""
    groups: dict[str, list[tuple[Group, Member]]] = {}
    for group, member in gates.items():
        groups.setdefault(group[1], []).append((group, member))
    pools = {member.at_github for member in view.fleet.members}
    for name, cluster in view.clusters.items():
        verdict = verdicts.get(Subject(SubjectKind.CLUSTER, name))
        works = verdict is not None and verdict.seen in {Health.HEALTHY, Health.DEGRADED}
        observation = cluster.observation
        stuck = {
            (one.namespace, one.scale_set)
            for one in (observation.runner_sets if observation else None) or ()
            if one.pending and not one.running
        }
        for scale_set in (holder.scale_set for holder in cluster.memory.inventory):
            for group, member in groups.get(group_of(scale_set).casefold(), ()):
                if not belongs(scale_set.config_url, member.gate):
                    continue
                title = scale_set.scale_set_name
                ours = (*group, title.casefold()) in pools
                healthy = works and (scale_set.namespace, scale_set.name) not in stuck
                yield (
                    group,
                    None if ours else UnmanagedScaleSet(title, name, healthy=healthy),
                    scale_set.name.casefold(),
                )
