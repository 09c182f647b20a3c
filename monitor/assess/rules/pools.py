"""Rules about a pool's ability to fail over: common faults, standbys, and members that fail and return."""

from collections.abc import Iterator, Mapping, Sequence

from monitor.assess.checks import FENCE, fit
from monitor.assess.outages import common_faults
from monitor.assess.rule import Rule
from monitor.assess.runner_facts import serves
from monitor.assess.runner_versions import runner_version
from monitor.assess.verdicts import relapses, worst
from monitor.assess.view import MemberView, View
from monitor.model.fleet import HOSTED, GateStrategy, Mode, Order, Serve
from monitor.model.flow import QUARTER
from monitor.model.runner_versions import NEWEST, oldest_accepted
from monitor.model.signal import Path
from monitor.model.switch import SwitchKind
from monitor.model.text import DAY, count, listed, span
from monitor.model.verdict import Check, Evidence, Finding, GateState, Health, Reaction, Severity, SubjectKind, Trait


def _same_fault_everywhere(view: View) -> Iterator[Finding]:
    """Report that most members of a pool got the same fault at about the same time."""
    for pool in sorted(view.pools):
        for common in common_faults(view, pool):
            sentence = (
                f"{common.findings[0].code} began in {listed(common.clusters)} at about the same time. The members "
                f"of {pool} probably share the cause (GitHub, an image, a policy, a key), so a switch would not help."
            )
            yield SAME_FAULT_EVERYWHERE.finding(
                pool,
                sentence,
                common.evidence,
                health=Health.DEGRADED,
                names={"pool": pool},
                since=common.since,
                impact=common.impact,
            )


SAME_FAULT_EVERYWHERE = Rule(
    code="SameFaultEverywhere",
    catalogue=("B6", "B8", "D3", "D4", "D6", "E1"),
    title="The same fault in most members of a pool",
    looks_for="one code in all of two, or half of three or more, members, begun within the correlation window",
    evidence_against="the fault ends in all members but one, jobs start in another, or it began at other times",
    reaction=Reaction.HOLD,
    severity=Severity.PAGE,
    kind=SubjectKind.POOL,
    find=_same_fault_everywhere,
    hints=(
        "Look for recent changes in all clusters: runner image, admission policy, key, ARC version.",
        "arc-monitor explain {pool}",
    ),
    sources=("ARC#4601", "ARC#4654"),
    runbook="same-fault-everywhere",
    alert="ArcMonitorSameFaultEverywhere",
    traits=Trait.COMMON,
    second_look=True,
)


def _no_healthy_member(view: View) -> Iterator[Finding]:
    """Report that no member of a pool is known to work, so a switch has no target."""
    for pool in sorted(view.pools):
        members = view.pools[pool]
        healths = {member.name: worst(view.of(member)) for member in members}
        failed = [member for member in members if healths[member.name] is Health.FAILED]
        if not failed or any(_may_work(member, healths[member.name]) for member in members):
            continue
        reported: list[Evidence] = []
        for member in members:
            finding = next(one for one in view.of(member) if one.health is healths[member.name])
            reported.append(
                Evidence(finding.evidence[0].at, finding.evidence[0].path, f"{member.name}: {finding.sentence}")
            )
        words = ", ".join(f"{member.member.cluster} {healths[member.name].word}" for member in members)
        hosted, state = members[0].pool.hosted, members[0].state
        away = state is not None and HOSTED in state.open
        end = "There is no target, so no jobs are moved."
        if hosted:
            end = f"New jobs go to {hosted}." if away else f"The last resort is {hosted}."
        sentence = f"No member of {pool} is known to work ({words}). {end}"
        yield NO_HEALTHY_MEMBER.finding(
            pool,
            sentence,
            tuple(reported),
            health=Health.FAILED,
            names={"pool": pool},
            impact=not away and any(finding.impact for member in failed for finding in view.of(member)),
        )


def _may_work(member: MemberView, health: Health) -> bool:
    """Return whether a member works, as far as is known; GitHub shows it where the cluster can't be read."""
    return health not in {Health.FAILED, Health.BLIND} or (
        health is Health.BLIND and not member.spread and serves(member)
    )


NO_HEALTHY_MEMBER = Rule(
    code="NoHealthyMember",
    catalogue=("F5", "F6"),
    title="No member of the pool works",
    looks_for="at least one member that failed, and no member that is healthy or only degraded",
    evidence_against="one member that works",
    reaction=Reaction.HOLD,
    severity=Severity.PAGE,
    kind=SubjectKind.POOL,
    find=_no_healthy_member,
    hints=(
        "arc-monitor explain {pool}",
        "Repair the member that is nearest to working; its own finding describes how.",
    ),
    sources=("Redis Sentinel: no-good-slave",),
    runbook="no-healthy-member",
    alert="ArcMonitorSameFaultEverywhere",
    second_look=True,
)


_CHECKED_AT_GITHUB = frozenset({"gate", "policy", "github"})


def _standby_not_ready(view: View) -> Iterator[Finding]:
    """Report that a standby, or every standby of a pool, could not take over now. Users are not affected."""
    alone = {pool: reasons for pool, members in view.pools.items() if (reasons := _without_standby(view, members))}
    for pool, reasons in alone.items():
        yield _no_standby_ready(pool, reasons)
    for member in view.members:
        ready = view.readiness.get(member.name)
        if ready is None or member.expected or member.fence is not None or not member.member.eligible:
            continue
        failed = [check for check in ready.checks if check.passed is False]
        if not failed:
            continue
        sentence = f"Standby {member.name} could not take over now: {listed([check.text for check in failed])}."
        evidence = tuple(_check_evidence(member, check, f"{check.name}: {check.text}") for check in failed)
        # The ticket of the pool says the same.
        severity = Severity.INFO if member.pool.name in alone else None
        yield STANDBY_NOT_READY.finding(
            member.name, sentence, evidence, health=Health.DEGRADED, names=member.names, severity=severity
        )


def _check_evidence(member: MemberView, check: Check, text: str) -> Evidence:
    path = Path.GITHUB if check.name in _CHECKED_AT_GITHUB else Path.KUBERNETES
    return Evidence(member.at if check.at is None else check.at, path, text)


def _without_standby(view: View, members: Sequence[MemberView]) -> Mapping[str, tuple[MemberView, Evidence]]:
    """Return why each standby of a pool could not take over, by cluster; empty if one could, or if that is unknown.

    A fenced region that is still broken has a finding of its own, and an operator has chosen to drain a drained one.
    """
    if any(member.moving for member in members) or sum(member.expected for member in members) != 1:
        return {}
    reasons: dict[str, tuple[MemberView, Evidence]] = {}
    for member in members:
        ready = view.readiness.get(member.name)
        if member.expected or not member.member.eligible:
            continue
        if ready is None or (member.fence is not None and member.fence.kind is SwitchKind.DRAIN):
            return {}
        failed = next((check for check in ready.checks if check.passed is False and check.name != FENCE), None)
        if member.fence is not None and member.gate is GateState.SHUT and fit(ready):
            why = member.cluster_fact("it shows no problem now, but stays closed until an operator switches back")
        elif member.fence is None and failed is not None:
            why = _check_evidence(member, failed, failed.text)
        else:
            return {}
        reasons[member.member.cluster] = member, why
    return reasons


def _no_standby_ready(pool: str, reasons: Mapping[str, tuple[MemberView, Evidence]]) -> Finding:
    why = "; ".join(f"{cluster}: {fact.text}" for cluster, (_, fact) in reasons.items())
    fenced = next((member for member, _ in reasons.values() if member.fence is not None), None)
    names, hints = {"pool": pool}, STANDBY_NOT_READY.hints
    if fenced is not None and fenced.fence is not None:
        names = fenced.names | {"intent": fenced.fence.intent}
        hints = ("arc-monitor resume {member}" if fenced.resumable else "arc-monitor switchover --back {intent}",)
    return STANDBY_NOT_READY.finding(
        pool,
        f"{pool} has no standby, so its jobs would wait if its cluster failed ({why}).",
        tuple(fact for _, fact in reasons.values()),
        health=Health.HEALTHY,
        names=names,
        hints=hints,
        kind=SubjectKind.POOL,
    )


STANDBY_NOT_READY = Rule(
    code="StandbyNotReady",
    catalogue=("C1", "C9", "F6"),
    title="A standby is not ready",
    looks_for="a standby that fails a readiness check (an unknown result does not count); a pool in which each standby "
    "fails one, or is still fenced after its recovery; or a pool whose jobs no cluster would run if its region failed "
    "now",
    evidence_against="every readiness check passes, and the fence is cleared",
    reaction=Reaction.ALERT,
    severity=Severity.TICKET,
    kind=SubjectKind.MEMBER,
    find=_standby_not_ready,
    hints=(
        "arc-monitor explain {pool}",
        "Repair what the failed checks name; no switch goes to this member until then.",
    ),
    sources=("ARC#3205",),
    runbook="standby-not-ready",
    alert="ArcMonitorStandbyNotReady",
    traits=Trait.LOCAL,
    chore=True,
)


RENEWED_WITHIN = 30 * DAY
"""Seconds for which a start proves something: GitHub wants runners to be updated within 30 days of a release."""

WATCHED = 2100.0
"""Seconds without a runner after which a standby that was never seen to start one counts as untested."""


def _standby_untested(view: View) -> Iterator[Finding]:
    """Report that no runner has started in a standby for so long that nothing shows that one would.

    A standby that scales to zero starts no runner before it is needed. Until then neither ARC nor GitHub shows that its
    image is too old for GitHub, missing or broken.
    """
    for member in view.members:
        own = member.scale_set
        if own is None or not _untested(view, member):
            continue
        proved_at, version = _proved_at(member), runner_version(view, member)
        since = f"for {span(view.now - proved_at)}" if proved_at else "since arc-monitor began to watch it"
        known = f"version {version}" if version else "whose version is not known"
        observation = member.github.observation if member.github else None
        server = oldest_accepted(observation.version) if observation else ""
        needed = f"GitHub needs version {server} or later" if server else f"version {NEWEST} or later is new enough"
        yield STANDBY_UNTESTED.finding(
            member.name,
            f"No runner has started in standby {member.name} {since}, so it is not known whether its image "
            f"{own.runner_image} works there. GitHub refuses old ones.",
            (member.cluster_fact(f"its runners have image {own.runner_image}, {known}; {needed}"),),
            health=Health.HEALTHY,
            names=member.names,
        )


def _untested(view: View, member: MemberView) -> bool:
    """Return whether a pool relies on this standby, and no runner has proved it."""
    policy, idle = member.pool.policy, member.memory.idle
    if member.expected or idle is None or idle.lasted < WATCHED:
        return False
    if member.fence is not None or not member.member.eligible or policy.serve is Serve.ALL:
        return False
    if policy.mode is Mode.OBSERVE or policy.order is Order.FENCE_FIRST:
        return False
    if member.member.gate.strategy is GateStrategy.RUNS_ON_VARIABLE:
        return False
    ready = view.readiness.get(member.name)
    if ready is None or not fit(ready):
        return False
    if not any(other.last_job_at for other in view.pools[member.pool.name] if other.expected):
        return False
    return view.now - _proved_at(member) > RENEWED_WITHIN


def _proved_at(member: MemberView) -> float:
    """Return when a runner last started there, as far as it is known; 0.0 if never."""
    starts, drilled = member.memory.starts, member.state.drill_passed_at if member.state else None
    return max(member.last_job_at or 0.0, drilled or 0.0, (starts.quarter + 1) * QUARTER if starts.slowest else 0.0)


STANDBY_UNTESTED = Rule(
    code="StandbyUntested",
    catalogue=("F6", "D6"),
    title="A standby was never tested",
    looks_for="a ready standby of a pool in mode propose or auto, in which no runner has started for 30 days, or never "
    "since arc-monitor watches it; or a fenced member that has had no work since it stalled",
    evidence_against="a runner that starts there, as in a drill",
    reaction=Reaction.ALERT,
    severity=Severity.TICKET,
    kind=SubjectKind.MEMBER,
    find=_standby_untested,
    hints=(
        (
            "Run a job there. This opens the standby beside the active cluster, waits for a job to start, and shuts it "
            "again:"
        ),
        "arc-monitor drill {pool}",
        "To have it done regularly, set drill_every for the pool, such as 7d.",
    ),
    sources=("actions/runner#3768", "KBVE/kbve#12304"),
    runbook="standby-untested",
    alert="ArcMonitorFinding",
    second_look=True,
    chore=True,
)


PERIODS = 3
"""Short failures within the window from which on they are reported."""


def _flapping(view: View) -> Iterator[Finding]:
    """Report that a member fails again and again and recovers before a switch, so users are affected each time."""
    for member in view.members:
        periods = _periods(view, member)
        if len(periods) < PERIODS or _common_cause(view, member):
            continue
        others = [one.cluster for one in member.pool.members if one.eligible and one is not member.member]
        ago = span(max(0.0, view.now - periods[-1]))
        text = (
            f"it began to fail {count(len(periods), 'time')} within {span(view.now - periods[0])}, the last time {ago} "
            "ago"
        )
        yield FLAPPING.finding(
            member.name,
            f"{member.name} flaps: {text}, and recovered each time before the fault was confirmed, so no jobs are "
            "moved.",
            (member.cluster_fact(text, periods[-1]),),
            health=Health.HEALTHY,
            names=member.names | ({"target": others[0]} if others else {}),
            since=periods[0],
        )


def _periods(view: View, member: MemberView) -> tuple[float, ...]:
    track = view.memory.tracks.get(member.subject)
    if track is None or not track.relapses:
        return ()
    # The current failure may still last long enough to be confirmed.
    going_on = track.seen is Health.FAILED and track.held is not Health.FAILED
    return relapses(track, view.now)[: -1 if going_on else None]


def _common_cause(view: View, member: MemberView) -> bool:
    """Return whether another member of the pool flaps too, or GitHub has a fault, so the cause is not this member's."""
    if member.github is not None and view.findings.get(member.github.subject):
        return True
    others = (other for other in view.pools.get(member.pool.name, ()) if other.name != member.name)
    return any(len(_periods(view, other)) >= PERIODS for other in others)


FLAPPING = Rule(
    code="Flapping",
    catalogue=("F7",),
    title="A member fails and recovers again and again",
    looks_for="three outages or more within an hour, each over before it was confirmed, while GitHub is well and no "
    "other member of the pool does the same",
    evidence_against="fewer outages within an hour, or one that lasts",
    reaction=Reaction.ALERT,
    severity=Severity.TICKET,
    kind=SubjectKind.MEMBER,
    find=_flapping,
    hints=(
        "While it fails, this command names the cause:",
        "arc-monitor explain {member}",
        "kubectl --context {context} -n {namespace} get events --sort-by=.lastTimestamp | tail -20",
        "To leave it sooner, lower confirm_after for pool {pool}. You can move the pool at any time:",
        "arc-monitor switchover {pool} --to {target} --dry-run",
    ),
    sources=("ARC#3922", "ARC#4488"),
    runbook="flapping",
    alert="ArcMonitorFinding",
    second_look=True,
)


_SOAK = "Caches are cold after an outage: watch it for a while, and resume it in working hours."
_RESUME = ("arc-monitor resume {member} --dry-run", "arc-monitor resume {member}", _SOAK)


def _returned_member(view: View) -> Iterator[Finding]:
    """Report that a member that had failed works again. It stays shut until an operator fails back.

    Drained members are left out: they had not failed, and the operator who drained them knows when to resume them.
    """
    for member in view.members:
        fence = member.fence
        ready = view.readiness.get(member.name)
        if fence is None or fence.kind is SwitchKind.DRAIN or ready is None or member.moving:
            continue
        if member.gate is not GateState.SHUT or not fit(ready):
            continue
        if worst(view.of(member)) is not Health.HEALTHY:
            continue
        fenced = f"{member.name}, fenced {span(view.now - fence.since)} ago ({fence.reason}),"
        names, hints = member.names | {"intent": fence.intent}, _RESUME if member.resumable else RETURNED_MEMBER.hints
        if view.memory.flows[member.name].stalled_at > (member.last_job_at or 0.0):
            fact = member.cluster_fact("it has no jobs now, and none has started since it stalled")
            sentence = f"{fenced} is not tested: it shows no problem, but has had no work since."
            yield STANDBY_UNTESTED.finding(
                member.name, sentence, (fact,), health=Health.HEALTHY, names=names, hints=hints, severity=Severity.INFO
            )
            continue
        sentence = f"{fenced} is healthy again. It stays closed until an operator resumes it."
        passed = count(sum(1 for check in ready.checks if check.passed), "readiness check")
        evidence = (
            member.cluster_fact(f"{passed} of {member.name} passed, all but the fence"),
            member.github_fact(f"{member.member.gate.control} is shut"),
        )
        yield RETURNED_MEMBER.finding(member.name, sentence, evidence, health=Health.HEALTHY, names=names, hints=hints)


RETURNED_MEMBER = Rule(
    code="ReturnedMember",
    catalogue=("A9", "F9"),
    title="A fenced member is healthy again",
    looks_for="a fenced member, not a drained one, that passes every readiness check but the fence, and has no finding",
    evidence_against="a readiness check that fails, a fault found there, or the fence cleared",
    reaction=Reaction.ALERT,
    severity=Severity.INFO,
    kind=SubjectKind.MEMBER,
    find=_returned_member,
    hints=(
        "arc-monitor switchover --back {intent} --dry-run",
        "arc-monitor switchover --back {intent}",
        _SOAK,
    ),
    sources=(
        "ARC#3351",
        "AWS ARC: postRecovery is an action of its own",
    ),
    runbook="returned-member",
    alert="ArcMonitorFinding",
    traits=Trait.LOCAL,
    second_look=True,
)
