"""``assess``: one assessment of the fleet, from the memory and snapshot of a cycle."""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import replace

from monitor.assess.checks import drift, prove
from monitor.assess.conflict import loses, unwatched_double
from monitor.assess.flow import (
    aged,
    all_busy,
    catches_up,
    few_online,
    flow,
    full,
    idle_for,
    lagging,
    late_unless_started,
    oldest_wait,
    user_impact,
)
from monitor.assess.gates import variable_state
from monitor.assess.matching import NOTHING_READ, GitHubIndex, Matches, belongs, group_of, matches
from monitor.assess.memory import Memory
from monitor.assess.memory_update import remember
from monitor.assess.registry import COMMON, RANK, RULES
from monitor.assess.runner_versions import wanted_versions
from monitor.assess.urgency import calmed, connected, escalated, soften
from monitor.assess.verdicts import Judge
from monitor.assess.view import MemberView, View
from monitor.assess.view_builder import build
from monitor.model.board import Snapshot
from monitor.model.fleet import Fleet, GateStrategy, Member
from monitor.model.flow import NO_LEDGER, NO_STARTS, QUICKEST
from monitor.model.kubernetes import owners_of
from monitor.model.switch import PoolState
from monitor.model.verdict import (
    Assessment,
    Evidence,
    Finding,
    GateState,
    Health,
    Stranger,
    Subject,
    SubjectKind,
    Verdict,
)


def assess(
    memory: Memory, snapshot: Snapshot, fleet: Fleet, pools: Mapping[str, PoolState], now: float
) -> tuple[Memory, Assessment]:
    """Assess the snapshot of one cycle, using the memory of earlier cycles and the desired state of the pools.

    Args:
        memory: as the last cycle returned it; ``Memory()`` for the first one.
        snapshot: the newest observation of each source, each with its own time.
        fleet: the configured pools, clusters and thresholds.
        pools: the desired state by pool; a pool without an entry is judged by the current state of its gates.
        now: the time of this cycle, by the observer's steady clock.

    Returns:
        The memory for the next cycle, and the assessment. Equal arguments give equal results, whatever the order of the
        mappings.
    """
    view = view_of(memory, snapshot, fleet, pools, now)
    memory = view.memory
    sightings: dict[tuple[Subject, str], float] = {}
    for second in (False, True):
        view = _look(view, sightings, second=second)
    view = _by_waits(view)
    judge = Judge(view, memory, RANK, COMMON)
    judge.all()
    assessment = Assessment(
        at=now,
        verdicts=judge.verdicts,
        gates={member.name: member.gate for member in view.members} | _last_resorts(view),
        readiness=view.readiness,
        last_job_at={member.name: member.last_job_at for member in view.members},
        found_running=frozenset(one.name for one in view.members if _found_running(one, snapshot)),
        listener_starts={member.name: member.listener.starts if member.listener else 0 for member in view.members},
        busy={member.name: member.busy for member in view.members},
        drift={name: drift(view, cluster) for name, cluster in view.clusters.items()},
        quiet_until=_quiet_until(memory, snapshot, fleet),
        labels={member.name: member.labels for member in view.members},
        flows={member.name: flow(view, member) for member in view.members},
        starts={member.name: member.memory.starts for member in view.members if member.memory.starts != NO_STARTS},
        hosted={
            pool.last_resort.name: replace(
                judge.verdicts[Subject(SubjectKind.GITHUB, pool.connection)],
                subject=Subject(SubjectKind.MEMBER, pool.last_resort.name),
                findings=(),
            )
            for pool in fleet.pools.values()
            if pool.last_resort is not None
        },
        strangers=strangers(view, judge.verdicts),
        gone=frozenset(member.name for member in view.members if _gone(member)),
        runner_versions=wanted_versions(view),
        thresholds={
            member.name: member.thresholds for member in view.members if member.thresholds is not fleet.thresholds
        },
    )
    return replace(
        memory,
        tracks=judge.tracks,
        urges=judge.urges,
        sightings=sightings,
        suspects=_suspects(view),
        unclear=_unclear(view),
        doubted=_doubted(view),
        doubles=_doubles(view),
        waits_since={one.name: since for one in view.members if (since := _waits_since(one)) is not None},
        late=frozenset(one.name for one in view.members if aged(one, now) or late_unless_started(one, now)),
        lagged=frozenset(member.name for member in view.members if lagging(member, now)),
        catching_up={one.name: one.catching_up_since or now for one in view.members if catches_up(one, now)},
        all_busy_at={
            one.name: at for one in view.members if (at := now if all_busy(one) else one.all_busy_at) is not None
        },
    ), assessment


def view_of(memory: Memory, snapshot: Snapshot, fleet: Fleet, pools: Mapping[str, PoolState], now: float) -> View:
    """Return the view that the first group of rules reads: the snapshot by cluster and member, with their readiness."""
    matched = _match(memory, snapshot, fleet)
    memory = replace(remember(memory, snapshot, fleet, matched, now), matches=matched)
    view = build(memory, snapshot, fleet, pools, matched, now)
    return replace(view, readiness=prove(view))


def _last_resorts(view: View) -> dict[str, GateState]:
    """Return whether the pools' variables name their last resort, by its name."""
    return {
        one.name: variable_state(one, view.github[pool.connection].observation, pool.places)
        for pool in view.fleet.pools.values()
        if (one := pool.last_resort) is not None
    }


def _gone(member: MemberView) -> bool:
    """Return whether the Actions service no longer has a scale set that it had.

    One that was never found may be in a group that is not configured, and get jobs there.
    """
    moves = member.member.gate.strategy is GateStrategy.SCALE_SET_GROUP
    return moves and member.served.registered and member.service is not None and member.service.found is None


def _found_running(member: MemberView, snapshot: Snapshot) -> bool:
    """Return whether the member's newest job is older than this process, and no earlier process saw one start."""
    observer, at = snapshot.observer, member.memory.started_at
    if at is None or at >= observer.started_at or member.group_started_at is not None:
        return False
    return observer.ledgers.get(member.name, NO_LEDGER).started_at is None


def _match(memory: Memory, snapshot: Snapshot, fleet: Fleet) -> dict[str, Matches]:
    members: dict[str, list[Member]] = defaultdict(list)
    for member in fleet.members:
        members[member.cluster].append(member)
    return {
        name: matches(memory.matches.get(name), observation, tuple(members[name]))
        for name, observation in sorted(snapshot.clusters.items())
        if name in fleet.clusters
    }


def _look(view: View, sightings: dict[tuple[Subject, str], float], *, second: bool) -> View:
    """Return the view with the findings of one group of rules added, each with the time when it was first found."""
    found: list[Finding] = [finding for rule in RULES if rule.second_look is second for finding in rule.find(view)]
    members = {member.name: member for member in view.members}
    findings: dict[Subject, list[Finding]] = defaultdict(list)
    for subject, earlier in view.findings.items():
        findings[subject].extend(earlier)
    for finding in found:
        key = finding.subject, finding.code
        sightings[key] = view.memory.sightings.get(key, view.now)
        since = sightings[key] if finding.since is None else finding.since
        findings[finding.subject].append(soften(view, replace(finding, since=since), members))
    reported = {subject: tuple(ones) for subject, ones in findings.items()}
    return replace(view, findings=reported, concerning=_concerning(view, reported))


def _by_waits(view: View) -> View:
    """Return the view with the findings as urgent as the waits of users make them; see ``urgency``."""
    if not view.findings:
        return view
    suspects = [member for member in view.members if member.subject in view.findings]
    members, reported = {one.name: one for one in view.members}, dict(view.findings)
    around = connected(view) if suspects else {}
    for member in suspects:
        finding = escalated(view, member, around[member.member.gate.connection], RANK)
        if finding is not None:
            found = soften(view, finding, members)
            reported[member.subject] = tuple(
                found if one.code == found.code else one for one in reported[member.subject]
            )
    view = replace(view, findings=reported, concerning=_concerning(view, reported))
    ours = {one: found for one, found in reported.items() if one.kind in {SubjectKind.GITHUB, SubjectKind.OBSERVER}}
    calm = {subject: tuple(calmed(view, one) for one in found) for subject, found in ours.items()}
    return replace(view, findings=reported | calm)


def _concerning(view: View, findings: Mapping[Subject, tuple[Finding, ...]]) -> dict[str, tuple[Finding, ...]]:
    """Return the findings about each member and then those about its cluster, by member name."""
    kinds = (SubjectKind.MEMBER, SubjectKind.CLUSTER)
    own, around = ({one.name: found for one, found in findings.items() if one.kind is kind} for kind in kinds)
    concerning = dict(own)
    for cluster, found in around.items():
        for member in view.by_cluster.get(cluster, ()):
            concerning[member.name] = own.get(member.name, ()) + found
    return concerning


def _quiet_until(memory: Memory, snapshot: Snapshot, fleet: Fleet) -> float:
    """Return until when no switch begins: after a start, a change of leader, a late cycle or a clock jump."""
    observer = snapshot.observer
    began = observer.started_at if observer.led_since is None else max(observer.started_at, observer.led_since)
    return max(began + fleet.timing.quiet_start, memory.blind_until)


def _waits_since(member: MemberView) -> float | None:
    """Return when the oldest job began to wait that GitHub last listed for a member that gets jobs; None if none."""
    if not member.expected or member.gate is GateState.SHUT:
        return None
    return member.waits_since if member.queue is None else member.queue.oldest_at


def _suspects(view: View) -> dict[str, frozenset[str]]:
    """Return the listeners whose log the next poll reads, by cluster.

    They are new, restart often, lose the session, or jobs wait too long for them.
    """
    found: dict[str, set[str]] = defaultdict(set)
    for member in view.members:
        for listener in member.listeners or ():
            if listener.pods and (not listener.steady or listener.conflicted):
                found[member.member.cluster].add(listener.listener.name)
        if member.listener is not None and user_impact(member, view.now):
            found[member.member.cluster].add(member.listener.listener.name)
    return {cluster: frozenset(names) for cluster, names in found.items()}


def _doubles(view: View) -> dict[str, Evidence]:
    """Return the evidence that scale sets are also installed in clusters that are not watched, by member name."""
    return {member.name: found for member in filter(loses, view.members) if (found := unwatched_double(view, member))}


def _unclear(view: View) -> dict[str, frozenset[str]]:
    """Return the scale sets whose runners the next poll reads to find out whether jobs start there, by cluster.

    This concerns members that seem to start no runners although some run. One job may begin where another has ended, so
    that the number of runners stays the same, while GitHub can't be read, reports jobs late, or reports those of other
    scale sets in the runner group. It also concerns members whose runners have no job according to GitHub, or where
    jobs wait and GitHub lists the runners of other clusters with theirs.
    """
    found: dict[str, set[str]] = defaultdict(set)
    for member in view.members:
        stuck = member.memory.stuck
        pending = stuck.lasted if stuck is not None and member.memory.running else 0.0
        waited = (oldest_wait(member, view.now) or 0.0) if member.spread and member.memory.running else 0.0
        late = member.thresholds.queue_age / 2
        if pending >= member.thresholds.pending_after / 2 or max(waited, idle_for(member)) >= late or _steady(member):
            found[member.member.cluster].add(member.member.scale_set)
    return {cluster: frozenset(names) for cluster, names in found.items()}


def _steady(member: MemberView) -> bool:
    """Return whether jobs start in a shared runner group, and the member's constant number of runners shows none."""
    memory = member.memory
    if memory.manned is None or memory.started_at is not None or memory.jobless_at is not None:
        return False
    return member.shared and member.saw.started_at is not None and memory.manned.lasted >= QUICKEST


def _doubted(view: View) -> dict[str, frozenset[str]]:
    """Return the scale sets whose own count of running runners may be wrong, by cluster.

    ARC counts a runner that crashes as running between its attempts. GitHub then lists fewer than half of the running
    runners as online, or a job waits for long although every wanted runner runs.
    """
    found: dict[str, set[str]] = defaultdict(set)
    for member in view.members:
        waited = oldest_wait(member, view.now) or 0.0
        in_vain = waited >= member.thresholds.pending_after and member.memory.stuck is None and not full(member)
        if few_online(member) or in_vain:
            found[member.member.cluster].add(member.member.scale_set)
    return {cluster: frozenset(names) for cluster, names in found.items()}


Group = tuple[str, str]
"""A connection, and the case-folded name of one of its runner groups."""


def strangers(view: View, verdicts: Mapping[Subject, Verdict]) -> dict[Group, tuple[Stranger, ...]]:
    """Return the scale sets that belong to no pool, by runner group, for the groups that are gates.

    For watched clusters all are known, idle or not. For other clusters only those are known of which GitHub has listed
    a runner, because ARC names it after its AutoscalingRunnerSet.
    """
    gates: dict[Group, Member] = {}
    for member in view.fleet.members:
        if member.gate.strategy is GateStrategy.RUNNER_GROUP_ACCESS:
            gates.setdefault(member.at_github[:2], member)
    installed: dict[Group, dict[str, Stranger | None]] = {group: {} for group in gates}
    for group, stranger, owner in _installed(view, verdicts, gates):
        if installed[group].get(owner) is None:
            installed[group][owner] = stranger
    named: dict[Group, set[str]] = {group: set() for group in gates}
    for member in view.fleet.members:
        if member.at_github[:2] in gates:
            named[member.at_github[:2]].add(member.at_github[2])
    index = {name: GitHubIndex.of(one.observation) for name, one in view.github.items()}
    found: dict[Group, tuple[Stranger, ...]] = {}
    for group, member in gates.items():
        counts = index.get(member.gate.connection, NOTHING_READ).counts(member.gate.group)
        online = {owner for name in counts.versions for owner in owners_of(name)} if counts else set[str]()
        seen = view.memory.groups[group].owners if group in view.memory.groups else {}
        own = [
            Stranger(one.name, one.cluster, well=one.well or owner in online)
            for owner, one in installed[group].items()
            if one is not None
        ]
        known = installed[group].keys() | named[group]
        unknown = {owners_of(name)[0] for name in seen if known.isdisjoint(owners_of(name))}
        own += [Stranger(owner, "", well=True) for owner in unknown]
        if own:
            found[group] = tuple(sorted(own, key=lambda one: (one.name, one.cluster)))
    return found


def _installed(
    view: View, verdicts: Mapping[Subject, Verdict], gates: Mapping[Group, Member]
) -> Iterator[tuple[Group, Stranger | None, str]]:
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
                well = works and (scale_set.namespace, scale_set.name) not in stuck
                yield group, None if ours else Stranger(title, name, well=well), scale_set.name.casefold()
