"""The headline: whether jobs run, where the fault is, and when an operator is needed."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import TypeVar

from msgspec import structs

from monitor.assess import RULES
from monitor.decide.manual import joint_remedy
from monitor.decide.moves import candidates
from monitor.model.fleet import HOSTED, Mode, Pool
from monitor.model.flow import FlowState
from monitor.model.service import Service
from monitor.model.status import Status
from monitor.model.switch import Phase, SwitchKind
from monitor.model.text import name_list, span
from monitor.model.verdict import (
    Decision,
    DecisionKind,
    Finding,
    GateState,
    Health,
    Severity,
    Subject,
    SubjectKind,
    Verdict,
)
from monitor.report.alerts import LOUDNESS
from monitor.report.document.outlook import current_step, route, stopped_because
from monitor.report.document.schema import HeadlineDoc
from monitor.report.document.stranded import with_stranded_jobs
from monitor.report.records.checklist import SOURCE_LOST, UNTESTED

T = TypeVar("T")

NOBODY = "nobody"
US = "us"
GITHUB = "github"
OURSELVES = "observer"


NOW, WORKING_HOURS, NO_ATTENTION = "now", "working hours", "none"
_WAIT = "new jobs wait"
_TITLES = {rule.code: rule.title for rule in RULES}
_ATTENTION = {"ok": NO_ATTENTION, "busy": NO_ATTENTION, "warn": WORKING_HOURS, "blind": WORKING_HOURS, "bad": NOW}


def headline(status: Status) -> HeadlineDoc:
    """Return the most important message: whether jobs run, where the fault is, and when an operator is needed."""
    return with_stranded_jobs(_general(status), status)


def _general(status: Status) -> HeadlineDoc:
    found = _first(status)
    remedy = _remedy(status)
    if remedy or any(_abandoned(status, decision) for decision in status.decisions.values()):
        return structs.replace(found, attention=NOW, remedy=remedy)
    return found if found.attention else structs.replace(found, attention=_ATTENTION[found.level])


def _remedy(status: Status) -> str:
    """Return what lets the waiting jobs run: one command for all pools if there is one, else that of the first pool."""
    found = [decision for decision in status.decisions.values() if decision.remedy]
    if not found:
        return ""
    others = (
        f"{found[0].pool}: {found[0].remedy}. For {_count(len(found) - 1, 'other pool')}: `arc-monitor status --long`"
    )
    return joint_remedy(status.fleet, status.pools, found) or others


def _abandoned(status: Status, decision: Decision) -> bool:
    """Return whether a pool's jobs wait, and will for long unless an operator acts, confirmed or not."""
    return decision.needs_operator and jobs_of(status, [decision.pool]) == _WAIT


def _first(status: Status) -> HeadlineDoc:
    """Return the first headline that applies; what prevents every switch comes before what requires one."""
    verdicts = status.assessment.verdicts.values()
    return (
        _observer(status)
        or _unconfigured(status)
        or _running(status)
        or _github(status)
        or _members(status)
        or _ours(status, verdicts, Health.FAILED, "bad")
        or _needs_person(status)
        or _not_starting(status)
        or _ours(status, verdicts, Health.DEGRADED, "warn")
        or _blind(status)
        or _suspects(verdicts)
        or _stopped(status)
        or _refused(status)
        or _differs(status)
        or _lost_source(status)
        or _decided(status)
        or _remarks(status)
        or _barred(status)
        or HeadlineDoc("ok", NOBODY, "All is well", _all_well(status))
    )


def _observer(status: Status) -> HeadlineDoc | None:
    verdict = status.assessment.observer
    if verdict.health is Health.HEALTHY:
        return None
    why = verdict.finding.sentence if verdict.finding else "arc-monitor can't rely on its own readings."
    if verdict.health is Health.DEGRADED:
        return HeadlineDoc("warn", OURSELVES, "arc-monitor itself has a fault", why)
    away = [
        pool
        for pool in status.fleet.pools.values()
        if pool.name in status.pools and HOSTED in status.pools[pool.name].open
        if status.assessment.github(pool.connection).seen is Health.HEALTHY
    ]
    if away:  # with every cluster down, none can be read
        title = f"{name_list([pool.name for pool in away])} moved to {away[0].hosted}; new jobs go there"
        return HeadlineDoc("warn", US, title, why)
    return HeadlineDoc("blind", OURSELVES, "arc-monitor can't read enough", why)


def _running(status: Status) -> HeadlineDoc | None:
    if not status.running:
        return None
    intent = status.running[0]
    done = len([step for step in intent.steps if step.name in intent.finished])
    more = f" {len(status.running) - 1} more run beside it." if len(status.running) > 1 else ""
    title = f"{intent.kind.capitalize()} of {name_list(intent.pools)} is running"
    move = route(intent.source, intent.target)
    sentence = f"{move[0].upper()}{move[1:]}, {done} of {len(intent.steps)} steps done; {current_step(intent)}.{more}"
    return HeadlineDoc("busy", US, title, sentence)


def _github(status: Status) -> HeadlineDoc | None:
    verdicts = status.assessment.verdicts.values()
    sick = [verdict for verdict in verdicts if verdict.subject.kind is SubjectKind.GITHUB and _unwell(verdict)]
    if not sick:
        return None
    worst = max(sick, key=lambda verdict: verdict.health)
    if all(verdict.seen is Health.HEALTHY for verdict in sick):
        title = f"GitHub works again{_and(jobs_of(status, status.fleet.pools, ''))}"
        return HeadlineDoc("warn", GITHUB, title, f"{_lasted(status, sick)} No switch begins before.", NO_ATTENTION)
    back = f"GitHub behind {worst.subject.name} answers again; that has to last before it counts."
    why = worst.finding.sentence if worst.finding else back
    if worst.health is Health.BLIND:
        return HeadlineDoc("blind", OURSELVES, "GitHub's state is unknown", why)
    level = "bad" if worst.health is Health.FAILED else "warn"
    return HeadlineDoc(level, GITHUB, "The fault is at GitHub", why, WORKING_HOURS)


@dataclass(frozen=True, slots=True)
class _Failed:
    """A member that has failed; ``serves`` is whether it should get jobs now."""

    pool: Pool
    cluster: str
    verdict: Verdict
    serves: bool


def _members(status: Status) -> HeadlineDoc | None:
    """Return the headline for failed members: first those that should get jobs, then fenced and standby ones."""
    failed = []
    for pool in status.fleet.pools.values():
        state = status.pools.get(pool.name)
        for member in pool.members:
            verdict = status.assessment.member(member.name)
            if verdict.health is Health.FAILED:
                failed.append(_Failed(pool, member.cluster, verdict, state is None or member.cluster in state.active))
    serving = [one for one in failed if one.serves]
    if serving:
        return _recovering(status, serving) or _stuck(status, serving, failed)
    if not failed:
        return None
    fenced = any(status.pools[one.pool.name].fences for one in failed)
    if not fenced and not any(one.verdict.finding for one in failed):
        return None  # standbys whose problem is over are reported as recovering
    return _left(status, failed)


def _recovering(status: Status, failed: Sequence[_Failed]) -> HeadlineDoc | None:
    """Return the headline for members that work again, but not for long enough to count as healthy."""
    if any(one.verdict.seen not in {Health.HEALTHY, Health.DEGRADED} for one in failed):
        return None
    since = max(one.verdict.seen_since for one in failed)
    needed = max(one.pool.policy.clear_after for one in failed)
    lasted = f"Jobs can run there again; healthy for {span(status.at - since)} of {span(needed)}."
    clusters = name_list(_distinct(one.cluster for one in failed))
    return HeadlineDoc("warn", US, f"{clusters} is coming back", lasted, NO_ATTENTION)


def _stuck(status: Status, serving: Sequence[_Failed], failed: Sequence[_Failed]) -> HeadlineDoc:
    """Return the headline for pools whose jobs can't run where they should."""
    pools = _distinct(one.pool.name for one in serving)
    finding = serving[0].verdict.finding
    why = finding.sentence if finding else ""
    nowhere = [name for name in pools if len(status.fleet.pools[name].members) == _count_of(name, failed)]
    if nowhere:
        saved = all(status.fleet.pools[name].last_resort and _leaves_by_itself(status, name) for name in pools)
        flows = (status.assessment.flows.get(f"{one.pool.name}@{one.cluster}") for one in serving)
        some = any(flow is not None and flow.running for flow in flows)
        title = f"{name_list(nowhere)}: no cluster can run {'all ' if some else ''}jobs"
        return HeadlineDoc("bad", US, title, why, NO_ATTENTION if saved else "")
    leaving = all(_leaves_by_itself(status, name) for name in pools)
    title = f"{_trouble(finding, [one.verdict.subject for one in serving])}; {jobs_of(status, pools, _WAIT)}"
    return HeadlineDoc("bad", US, title, why, NO_ATTENTION if leaving else NOW)


def _leaves_by_itself(status: Status, pool: str) -> bool:
    """Return whether an automatic switch begins within minutes."""
    decision = status.decisions.get(pool)
    if (
        decision is None
        or not decision.wanted
        or decision.needs_operator
        or status.fleet.pools[pool].policy.mode is not Mode.AUTO
    ):
        return False
    return all(block.clears_at is not None for block in decision.blocks)


def _left(status: Status, failed: Sequence[_Failed]) -> HeadlineDoc:
    """Return the headline for members that have failed while jobs run elsewhere."""
    pools = _distinct(one.pool.name for one in failed)
    states = [status.pools[name] for name in pools if name in status.pools]
    places = ((status.fleet.pools[state.pool], cluster) for state in states for cluster in state.open)
    serving = name_list(_distinct(pool.called(cluster) for pool, cluster in places))
    finding = failed[0].verdict.finding
    why = finding.sentence if finding else ""
    gates = status.assessment.gates
    if any(gates.get(f"{state.pool}@{cluster}") is GateState.SHUT for state in states for cluster in state.open):
        return HeadlineDoc("warn", US, f"The gates of {name_list(pools)} are not as desired", why)
    moved = any(fence.kind is SwitchKind.FAILOVER for state in states for fence in state.fences)
    hosted = any(HOSTED in state.open for state in states)
    if moved and not hosted and all(one.verdict.seen is Health.HEALTHY for one in failed):
        left = name_list(_distinct(one.cluster for one in failed))
        why = f"{left} looks healthy again; it gets no new jobs until an operator switches back."
    if moved:
        jobs = jobs_of(status, pools)
        where = f"{name_list(pools)} moved to {serving}"
        if jobs == "jobs run":
            return HeadlineDoc("warn", US, f"{where}; new jobs {'go' if hosted else 'run'} there", why)
        return HeadlineDoc("bad", US, f"{where}, and {jobs} there", why)
    trouble = _trouble(finding, [one.verdict.subject for one in failed])
    return HeadlineDoc("warn", US, f"{trouble}; jobs run in {serving}", why)


def _needs_person(status: Status) -> HeadlineDoc | None:
    """Return the headline for pools for which automation has stopped."""
    states = {name: status.pools[name] for name in status.fleet.pools if name in status.pools}
    stuck = [name for name, state in states.items() if state.phase is Phase.NEEDS_HUMAN]
    if not stuck:
        return None
    why = stopped_because(status.pools[stuck[0]])
    return HeadlineDoc("warn", US, f"{name_list(stuck)}: automation has stopped", why, NOW)


def _distinct(names: Iterable[T]) -> list[T]:
    return list(dict.fromkeys(names))


def _count_of(pool: str, failed: Iterable[_Failed]) -> int:
    return sum(one.pool.name == pool for one in failed)


def _not_starting(status: Status) -> HeadlineDoc | None:
    """Return the headline for members whose queued jobs do not start, before that has lasted long enough to fail."""
    flows = status.assessment.flows
    stalled = {
        name: flow
        for pool, state in status.pools.items()
        for cluster in state.open
        if (flow := flows.get(name := f"{pool}@{cluster}")) and flow.service is Service.STALLED and flow.waiting
    }
    if not stalled:
        return None
    verdicts = [status.assessment.member(name) for name in stalled]
    explained = [verdict for verdict in verdicts if verdict.finding is not None]
    if found := _ours(status, explained, Health.DEGRADED, "warn") or _suspects(explained):
        return found
    jobs, oldest = max(one.waiting or 0 for one in stalled.values()), max(one.oldest or 0.0 for one in stalled.values())
    why = f"At least {_count(jobs, 'job')} queued, the oldest for {span(oldest)}. No cause is known yet."
    title = f"Jobs aren't starting: {_places([verdict.subject for verdict in verdicts])}"
    return HeadlineDoc("warn", US, title, why, NO_ATTENTION)


def _lost_source(status: Status) -> HeadlineDoc | None:
    lost = next((chore for chore in status.records.checklist if chore.code == SOURCE_LOST), None)
    return HeadlineDoc("warn", OURSELVES, f"{lost.title}: {name_list(lost.subjects)}", lost.detail) if lost else None


def _ours(status: Status, verdicts: Iterable[Verdict], health: Health, level: str) -> HeadlineDoc | None:
    kinds = (SubjectKind.CLUSTER, SubjectKind.MEMBER, SubjectKind.POOL)
    sick = sorted(
        (verdict for verdict in verdicts if verdict.subject.kind in kinds and verdict.health is health),
        key=lambda verdict: (*_weight(verdict.finding), kinds.index(verdict.subject.kind), verdict.subject.name),
    )
    if not sick:
        return None
    first = sick[0]
    if first.finding is None:
        return _settling(status, sick)
    same = [verdict.subject for verdict in sick if _code(verdict) == _code(first)]
    return HeadlineDoc(level, US, _trouble(first.finding, same), first.finding.sentence)


def _weight(finding: Finding | None) -> tuple[bool, bool, int]:
    """Return a key that sorts findings with an impact on jobs first, and then by urgency."""
    if finding is None:
        return True, True, 0
    return False, not finding.impact, -LOUDNESS.index(finding.severity)


def _settling(status: Status, sick: Sequence[Verdict]) -> HeadlineDoc:
    """Return the headline for subjects whose fault is over, but not for long enough to count as healthy."""
    subjects = [verdict.subject for verdict in sick]
    clusters = _distinct(one.name.rpartition("@")[2] for one in subjects if one.kind is not SubjectKind.POOL)
    places = clusters or [one.name for one in subjects]
    jobs = jobs_of(status, _distinct(one.name.partition("@")[0] for one in subjects), "")
    if all(verdict.seen is Health.HEALTHY for verdict in sick):
        before = _ended_fault(status, sick)
        why = f"{f'Before: {before}. ' if before else ''}{_lasted(status, sick)}"
        return HeadlineDoc("warn", US, f"Recovering: {name_list(places)}{_and(jobs)}", why, NO_ATTENTION)
    why = "The fault is not seen any more, but not everything could be read since."
    return HeadlineDoc("warn", US, f"Not known to be healthy again: {name_list(places)}{_and(jobs)}", why)


def _and(jobs: str) -> str:
    """Return what ``jobs_of`` says as the end of a title; empty if it is unknown."""
    return f"; {jobs}" if jobs else ""


def _lasted(status: Status, sick: Iterable[Verdict]) -> str:
    """Return for how long subjects have looked healthy, and how long that takes before they count as healthy."""
    needed = max((pool.policy.clear_after for pool in status.fleet.pools.values()), default=0.0)
    lasted = span(status.at - max(verdict.seen_since for verdict in sick))
    return f"No fault is left; that has lasted for {lasted} of {span(needed)}."


def _ended_fault(status: Status, sick: Sequence[Verdict]) -> str:
    """Return the title of the fault that these subjects had, from history; GitHub's explains all others."""
    since = min(verdict.since for verdict in sick) - status.fleet.thresholds.serving_window
    github = tuple(f"{Subject(SubjectKind.GITHUB, name)} " for name in status.fleet.connections)
    ours = tuple(f"{verdict.subject} {verdict.health.word}" for verdict in sick)
    for subjects in (github, ours):
        told = [entry.sentence for entry in status.history if entry.at >= since and entry.what.startswith(subjects)]
        if codes := [code for text in told for code in _TITLES if f": {code}: " in text]:
            return _TITLES[codes[0]]
    return ""


def _code(verdict: Verdict) -> str:
    return verdict.finding.code if verdict.finding else ""


def _trouble(finding: Finding | None, subjects: Sequence[Subject]) -> str:
    """Return what is wrong and where, such as ``Runners do not start: linux, gpu in eu-west``."""
    title = _TITLES.get(finding.code, finding.code) if finding else "Not healthy"
    return f"{title[:1].upper()}{title[1:]}: {_places(subjects)}"


def _places(subjects: Sequence[Subject]) -> str:
    """Return the names of subjects, shortened to pools in a cluster if all are in the same one."""
    members = [subject.name.partition("@") for subject in subjects if subject.kind is SubjectKind.MEMBER]
    pools, clusters = _distinct(pool for pool, _, _ in members), _distinct(cluster for _, _, cluster in members)
    if len(members) == len(subjects) and 1 in {len(pools), len(clusters)}:
        return f"{name_list(pools)} in {name_list(clusters)}"
    return name_list([subject.name for subject in subjects])


def _blind(status: Status) -> HeadlineDoc | None:
    """Return the headline for subjects of unknown state, and for healthy ones without fresh readings."""
    blind = [
        verdict
        for verdict in status.assessment.verdicts.values()
        if Health.BLIND in {verdict.health, verdict.seen} and verdict.health in {Health.BLIND, Health.HEALTHY}
    ]
    if not blind:
        return None
    first = blind[0]
    # A cluster that has just stopped responding may be down. It can wait only if jobs keep starting there.
    window = status.fleet.thresholds.serving_window
    new = any(status.at - item.seen_since < item.confirm_after + window for item in blind)
    attention = NO_ATTENTION if new else ""
    why = first.finding.sentence if first.finding else "An unknown state is never treated as a fault."
    if not first.finding and first.unknown:
        why = f"{_begun(first.unknown[0])}. {why}"
    what = "not known" if any(item.health is Health.BLIND for item in blind) else "no fresh readings"
    if standbys := _only_standbys(status, blind):
        pools = _distinct(subject.name.partition("@")[0] for subject in standbys)
        serving = name_list(_distinct(cluster for pool in pools for cluster in status.pools[pool].open))
        jobs = jobs_of(status, pools, "")
        title = f"Standby {what}: {_places(standbys)}{f'; {jobs} in {serving}' if jobs else ''}"
        return HeadlineDoc("blind", OURSELVES, title, f"{why} Until it is known, no switch goes there.", attention)
    title = f"{name_list([_subject(item.subject) for item in blind])}: {what}"
    return HeadlineDoc("blind", OURSELVES, title, why, attention)


def _only_standbys(status: Status, blind: Iterable[Verdict]) -> list[Subject]:
    """Return the members of unknown state if all of them are standbys; [] if one serves, or GitHub is unknown too."""
    subjects = [verdict.subject for verdict in blind]
    members = [subject for subject in subjects if subject.kind is SubjectKind.MEMBER]
    if any(subject.kind not in {SubjectKind.MEMBER, SubjectKind.CLUSTER} for subject in subjects):
        return []
    standbys = {
        member.name
        for pool in status.fleet.pools.values()
        if (state := status.pools.get(pool.name)) is not None
        for member in candidates(pool, state, "")
        if member.cluster not in state.open
    }
    return members if all(subject.name in standbys for subject in members) else []


def _suspects(verdicts: Iterable[Verdict]) -> HeadlineDoc | None:
    suspects = [verdict for verdict in verdicts if verdict.seen in {Health.FAILED, Health.DEGRADED}]
    if not suspects:
        return None
    why = suspects[0].finding.sentence if suspects[0].finding else ""
    same = [item.subject for item in suspects if _code(item) == _code(suspects[0])]
    title = f"{_trouble(suspects[0].finding, same)}; not confirmed yet"
    return HeadlineDoc("warn", US, title, f"{why} It has not lasted long enough yet.".strip(), NO_ATTENTION)


def _stopped(status: Status) -> HeadlineDoc | None:
    if not status.stopped:
        return None
    return HeadlineDoc("warn", US, "The kill switch is on", f"No switch begins until it is removed: {status.stopped}")


def _refused(status: Status) -> HeadlineDoc | None:
    why = status.snapshot.observer.config.refused
    return HeadlineDoc("warn", OURSELVES, "A new configuration is not in force", why) if why else None


def _unconfigured(status: Status) -> HeadlineDoc | None:
    if not status.unconfigured:
        return None
    pool, switch = next(iter(status.unconfigured.items()))
    return HeadlineDoc(
        "warn",
        OURSELVES,
        f"A switch of {pool} waits for a replica that knows the pool",
        f"This replica's configuration lacks the pool. Restart it with the other replicas' configuration, or give the"
        f" switch up: arc-monitor undo {switch}",
    )


def _differs(status: Status) -> HeadlineDoc | None:
    differs = status.snapshot.observer.config.differs
    title = "This replica's configuration differs from the leader's"
    return HeadlineDoc("warn", OURSELVES, title, f"{name_list(differs)}.") if differs else None


def _decided(status: Status) -> HeadlineDoc | None:
    decisions = [item for item in status.decisions.values() if item.kind is not DecisionKind.NONE]
    decisions = [item for item in decisions if item.code != UNTESTED]
    if not decisions:
        return None
    loudest = max(decisions, key=lambda item: item.kind)
    same = name_list([item.pool for item in decisions if item.code == loudest.code])
    if loudest.code not in _TITLES:
        return HeadlineDoc("warn", US, f"{same}: {loudest.kind.word}", loudest.sentence)
    jobs = jobs_of(status, [item.pool for item in decisions if item.code == loudest.code])
    return HeadlineDoc("warn", US, f"{_TITLES[loudest.code]}: {same}; {jobs}", loudest.sentence)


def _remarks(status: Status) -> HeadlineDoc | None:
    verdicts = status.assessment.verdicts.values()
    findings = [finding for verdict in verdicts for finding in verdict.findings if finding.reaction != "none"]
    findings = sorted((finding for finding in findings if finding.code != UNTESTED), key=_weight)
    if not findings:
        return None
    first = findings[0]
    same = _distinct(finding.subject for finding in findings if finding.code == first.code)
    jobs = jobs_of(status, [subject.name.partition("@")[0] for subject in same])
    return HeadlineDoc("warn", US, f"{_trouble(first, same)}; {jobs}", first.sentence)


def _barred(status: Status) -> HeadlineDoc | None:
    """Return the headline for pools whose jobs would not move as their mode promises."""
    barred = {name: one for name, one in status.takeovers.items() if one.barred}
    if not barred:
        return None
    title = f"{name_list(tuple(barred))} can't fail over now"
    return HeadlineDoc("warn", US, title, next(iter(barred.values())).sentence)


def jobs_of(status: Status, pools: Iterable[str], unknown: str = "jobs run") -> str:
    """Return whether jobs of these pools run where they should; ``unknown`` if there are none or no source shows it."""
    states = {
        flow.state
        for name in pools
        if (state := status.pools.get(name)) is not None
        for cluster in state.open
        if (flow := status.assessment.flows.get(f"{name}@{cluster}")) is not None
    } - {FlowState.IDLE, FlowState.UNKNOWN}
    if not states:
        return unknown
    if states == {FlowState.SERVES}:
        return "jobs run"
    return _WAIT if states == {FlowState.STOPPED} else "some jobs wait"


def _all_well(status: Status) -> str:
    pools, clusters = len(status.fleet.pools), len(status.fleet.clusters)
    fleet = f"{_count(pools, 'pool')} in {_count(clusters, 'cluster')}; GitHub answers; "
    chores = sum(chore.severity is not Severity.INFO for chore in status.records.checklist)
    fleet += f"{_count(chores, 'item')} on the checklist." if chores else "nothing to do."
    if not status.leader:
        fleet += " Another process leads; this one only watches." if status.follows else " No process is known to lead."
    unproven = [pool.name for pool in status.fleet.pools.values() if _standby_unproven(status, pool)]
    return f"{fleet} Not known yet: whether {name_list(unproven)} could move to a standby." if unproven else fleet


def _standby_unproven(status: Status, pool: Pool) -> bool:
    """Return whether the pool has standbys and none is known to be ready. One that is known not to be has a finding."""
    state = status.pools.get(pool.name)
    if state is None:
        return False
    standbys = [member.name for member in candidates(pool, state, "") if member.cluster not in state.open]
    readiness = status.assessment.readiness
    return bool(standbys) and not any(name in readiness and readiness[name].ready for name in standbys)


def _unwell(verdict: Verdict) -> bool:
    return verdict.health is not Health.HEALTHY


def _subject(subject: Subject) -> str:
    """Return the name of a subject, with the word GitHub for a connection, which may have an organisation's name."""
    return f"GitHub ({subject.name})" if subject.kind is SubjectKind.GITHUB else subject.name


def _begun(text: str) -> str:
    """Return a fact as the beginning of a sentence; names in it keep their case."""
    words = f"GitHub {text.removeprefix('github ')}" if text.startswith("github ") else text
    return words[:1].upper() + words[1:]


def _count(number: int, noun: str) -> str:
    return f"{number} {noun}" if number == 1 else f"{number} {noun}s"
