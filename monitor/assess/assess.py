"""``assess``: one assessment of the fleet, from the memory and snapshot of a cycle."""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import replace

from monitor.assess.blocked_jobs import with_needs
from monitor.assess.checks import drift, prove
from monitor.assess.diagnosis import in_order
from monitor.assess.evidence import reported_flow
from monitor.assess.flow import with_flows
from monitor.assess.gap_findings import inquiries, with_gaps
from monitor.assess.gates import variable_state
from monitor.assess.grading import capped, graded, raised
from monitor.assess.logged_failures import SIGHTING, logged_failures
from monitor.assess.matching import Matches, matches
from monitor.assess.memory import Memory
from monitor.assess.memory_update.update import remember
from monitor.assess.next_poll import forgotten_runners, suspect_listeners
from monitor.assess.pipeline import with_pipelines
from monitor.assess.registry import RULES
from monitor.assess.response import Response, respond
from monitor.assess.runners.versions import wanted_versions
from monitor.assess.sessions.conflict import loses, unwatched_double
from monitor.assess.unmanaged import unmanaged
from monitor.assess.verdicts import Judge
from monitor.assess.view import MemberView, View
from monitor.assess.view_builder import build
from monitor.model.board import Snapshot
from monitor.model.fleet import Fleet, GateStrategy, Member
from monitor.model.flow import NO_LEDGER, NO_STARTS
from monitor.model.job_log import LoggedResults
from monitor.model.switch import PoolState
from monitor.model.verdict import (
    Assessment,
    Evidence,
    Finding,
    GateState,
    Subject,
    SubjectKind,
)


def assess(
    memory: Memory,
    snapshot: Snapshot,
    fleet: Fleet,
    pools: Mapping[str, PoolState],
    now: float,
    logged: Mapping[str, LoggedResults] | None = None,
) -> tuple[Memory, Assessment]:
    """Assess the snapshot of one cycle, using the memory of earlier cycles and the desired state of the pools.

    Args:
        memory: as the last cycle returned it; ``Memory()`` for the first one.
        snapshot: the newest observation of each source, each with its own time.
        fleet: the configured pools, clusters and thresholds.
        pools: the desired state by pool; a pool without an entry is judged by the current state of its gates.
        now: the time of this cycle, by the observer's steady clock.
        logged: the job log's results by member name. They change no verdict, so a replay needs none.

    Returns:
        The memory for the next cycle, and the assessment. Equal arguments give equal results, whatever the order of the
        mappings.
    """
    view, responses = _diagnose(view_of(memory, snapshot, fleet, pools, now))
    failing = tuple(logged_failures(view, logged or {}, memory.sightings))
    memory = view.memory
    judge = Judge(view, responses, in_order)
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
        flows={member.name: reported_flow(view, member) for member in view.members},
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
        unmanaged=unmanaged(view, judge.verdicts),
        relief={name: one.relief for name, one in responses.items()},
        pipelines=view.pipelines,
        gone=frozenset(member.name for member in view.members if _gone(member)),
        runner_versions=wanted_versions(view),
        thresholds={member.name: member.learned for member in view.members if member.learned is not fleet.thresholds},
        logged=logged or {},
        logged_failures=failing,
    )
    return replace(
        memory,
        tracks=judge.tracks,
        sightings={**memory.sightings, **{(finding.subject, SIGHTING): finding.since or now for finding in failing}},
        suspects=suspect_listeners(view),
        forgotten=forgotten_runners(view),
        inquiries=inquiries(view),
        doubles=_doubles(view),
    ), assessment


def view_of(memory: Memory, snapshot: Snapshot, fleet: Fleet, pools: Mapping[str, PoolState], now: float) -> View:
    """Return the view that the rules read: the snapshot by cluster and member, with their flows and readiness."""
    matched = _match(memory, snapshot, fleet)
    memory = replace(remember(memory, snapshot, fleet, matched, now), matches=matched)
    view = with_pipelines(with_needs(with_flows(build(memory, snapshot, fleet, pools, matched, now))))
    return replace(view, readiness=prove(view))


def _last_resorts(view: View) -> dict[str, GateState]:
    """Return the gate state of each pool's last resort, by name: whether the pool's variable points to it."""
    return {
        one.name: variable_state(one, view.github[pool.connection].observation, pool.places)
        for pool in view.fleet.pools.values()
        if (one := pool.last_resort) is not None
    }


def _gone(member: MemberView) -> bool:
    """Return whether the Actions service no longer has a scale set that it had.

    A scale set that was never found may be in a group that is not configured, and get jobs there.
    """
    moves = member.member.gate.strategy is GateStrategy.SCALE_SET_GROUP
    return (
        moves
        and member.served.registered
        and member.actions_service is not None
        and member.actions_service.found is None
    )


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


def _diagnose(view: View) -> tuple[View, Mapping[str, Response]]:
    """Return the view with the graded findings of all rules, and the table's responses by member name.

    The rules run in two rounds. Those of the first read only observations, and the table responds to what they find.
    Those of the second (``second_look``) read the graded findings of the first, for example to compare regions.
    """
    first = _find(view, second_look=False)
    first_ungraded = _with_findings(view, first) if first else view
    responses = respond(first_ungraded)
    findings = graded(first_ungraded, responses, first) if first else []

    first_graded = _with_findings(view, findings) if first else view
    second = _find(first_graded, second_look=True)
    if second:
        findings += graded(_with_findings(view, findings + second), responses, second)

    all_graded = _with_findings(view, findings) if second else first_graded
    findings = with_gaps(all_graded, [capped(all_graded, raised(all_graded, finding)) for finding in findings])
    diagnosed = _with_findings(view, findings)
    sightings = {(finding.subject, finding.code): _first_seen(view, finding) for finding in findings}
    return replace(diagnosed, memory=replace(view.memory, sightings=sightings)), responses


def _find(view: View, *, second_look: bool) -> list[Finding]:
    """Return what the rules of one round find. A finding that gives no start time began when it was first seen."""
    found = (finding for rule in RULES if rule.second_look is second_look for finding in rule.find(view))
    return [replace(finding, since=finding.since or _first_seen(view, finding)) for finding in found]


def _first_seen(view: View, finding: Finding) -> float:
    return view.memory.sightings.get((finding.subject, finding.code), view.now)


def _with_findings(view: View, findings: Iterable[Finding]) -> View:
    by_subject: dict[Subject, list[Finding]] = defaultdict(list)
    for finding in findings:
        by_subject[finding.subject].append(finding)
    reported = {subject: tuple(found) for subject, found in by_subject.items()}
    return replace(view, findings=reported, concerning=_concerning(view, reported))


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
    """Return until when switches are blocked after a start, a change of leader, a late cycle or a clock jump."""
    observer = snapshot.observer
    began = observer.started_at if observer.led_since is None else max(observer.started_at, observer.led_since)
    return max(began + fleet.timing.quiet_start, memory.blind_until)


def _doubles(view: View) -> dict[str, Evidence]:
    """Return the evidence that scale sets are also installed in clusters that are not watched, by member name."""
    return {member.name: found for member in filter(loses, view.members) if (found := unwatched_double(view, member))}
