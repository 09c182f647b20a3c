"""Rules about gates that can't work or are not as desired."""

from collections.abc import Iterator

from monitor.assess.checks import hindrance
from monitor.assess.rule import Rule
from monitor.assess.verdicts import worst
from monitor.assess.view import MemberView, View
from monitor.model.fleet import GateStrategy, Serve
from monitor.model.signal import Path
from monitor.model.switch import Fence
from monitor.model.text import listed, span
from monitor.model.verdict import Evidence, Finding, GateState, Health, Reaction, Severity, SubjectKind, Trait


def _runner_group_missing(view: View) -> Iterator[Finding]:
    """Report that GitHub lists no such runner group, because it was renamed, deleted or misspelt."""
    for member in view.members:
        if not member.group_missing:
            continue
        gate = member.member.gate
        sentence = (
            f"There is no runner group {gate.group} in {gate.organization}: {member.name} has no gate, "
            "and ARC can't register its scale set there."
        )
        evidence = (member.github_fact(f"runner group {gate.group} is not in GitHub's complete list"),)
        yield RUNNER_GROUP_MISSING.finding(member.name, sentence, evidence, health=Health.DEGRADED, names=member.names)


RUNNER_GROUP_MISSING = Rule(
    code="RunnerGroupMissing",
    catalogue=("C8",),
    title="A member's runner group does not exist",
    looks_for="a complete list of runner groups without the member's",
    evidence_against="the group is on the list",
    reaction=Reaction.HOLD,
    severity=Severity.TICKET,
    kind=SubjectKind.MEMBER,
    find=_runner_group_missing,
    hints=(
        "{gh_api}/actions/runner-groups --jq '.runner_groups[].name'",
        "Correct the group's name in arc-monitor's configuration, or create the group again.",
    ),
    sources=("CloudSnorkel/cdk-github-runners#971",),
    runbook="runner-group-missing",
    alert="ArcMonitorFinding",
)


_EXPLAIN = "arc-monitor explain {pool}"
_GROUPS = "{gh_api}/actions/runner-groups --jq '.runner_groups[] | [.name, .visibility]'"
_VARIABLES = "{gh_holder}/actions/variables --jq '.variables[] | [.name, .value]'"
_NEEDS = "docs/gates.md describes what each gate needs. Correct it by hand; that starts no switch."


def _gate_out_of_place(view: View) -> Iterator[Finding]:
    """Report that a gate can't work, such as an open parking group or a variable that names no member."""
    for member in view.members:
        gate = member.member.gate
        passed, text = member.proof
        # Faults of runner groups have their own rules.
        if gate.carries_access or passed is not False or _has_own_rule(member):
            continue
        sentence = f"The gate of {member.name} can't be changed: {text}."
        path = Path.SERVICE if gate.strategy is GateStrategy.SCALE_SET_GROUP else Path.GITHUB
        yield GATE_OUT_OF_PLACE.finding(
            member.name,
            sentence,
            (member.github_fact(text, path=path),),
            health=Health.DEGRADED,
            names=member.names,
            hints=(_EXPLAIN, _VARIABLES if gate.strategy is GateStrategy.RUNS_ON_VARIABLE else _GROUPS, _NEEDS),
        )


def _has_own_rule(member: MemberView) -> bool:
    """Return whether another rule reports the cause: a missing group, a missing scale set, or one in a third group."""
    reading, parking = member.service, member.member.gate.parking_group.casefold()
    if member.group_missing:
        return True
    return reading is not None and (reading.found is None or reading.elsewhere.casefold() not in {"", parking})


GATE_OUT_OF_PLACE = Rule(
    code="GateOutOfPlace",
    catalogue=("C8", "F10"),
    title="A gate can't be changed",
    looks_for="a parking group that is missing or gives repositories access, a home group that gives none access, or "
    "a variable that names no member or is hidden by a repository's own",
    evidence_against="the gate is as configured, open or shut",
    reaction=Reaction.ALERT,
    severity=Severity.TICKET,
    kind=SubjectKind.MEMBER,
    find=_gate_out_of_place,
    hints=(_EXPLAIN, _GROUPS, _VARIABLES, _NEEDS),
    sources=("actions/scaleset",),
    runbook="gate-out-of-place",
    chore=True,
    alert="ArcMonitorFinding",
)


def _gate_not_as_desired(view: View) -> Iterator[Finding]:
    """Report that a gate differs from the stored desired state, and no switch is running."""
    for member in view.members:
        if member.state is None or member.moving or member.fence is not None:
            continue
        state, cluster = member.state, member.member.cluster
        # An overflow whose gate was changed ends, and an edit of one list makes the other one look incomplete.
        if cluster in state.shed or (cluster in state.overflow and not state.shed):
            continue
        if state.overflow and member.gate is GateState.PARTIAL:
            continue
        if member.expected and member.gate in {GateState.SHUT, GateState.PARTIAL}:
            yield _differs(view, member, wanted=GateState.OPEN)
        elif not member.expected and member.gate in {GateState.OPEN, GateState.PARTIAL} and _reports_surplus(member):
            yield _differs(view, member, wanted=GateState.SHUT)


def _reports_surplus(member: MemberView) -> bool:
    """Return whether this rule reports gates that should be shut; in active/standby pools ``BothOpen`` does."""
    return member.pool.policy.serve is Serve.ALL


def _differs(view: View, member: MemberView, *, wanted: GateState) -> Finding:
    control = member.member.gate.control
    others = [one for one in view.pools[member.pool.name] if one.name != member.name]
    lost = wanted is GateState.OPEN and member.gate is GateState.SHUT
    ajar = [one for one in others if one.gate in {GateState.OPEN, GateState.PARTIAL}]
    alone = lost and all(hindrance(view.readiness.get(one.name), certain=True) for one in ajar)
    end = "; no other member of the pool is open, so jobs have nowhere to go" if alone else ""
    if alone and ajar:
        end = f"; jobs go to {listed([one.member.cluster for one in ajar])}, which can't run them"
    elif alone and member.pool.last_resort is not None:  # a variable that names no member is unknown, not shut
        alone, end = False, f"; new jobs go to {member.pool.hosted}"
    partly = member.gate is GateState.PARTIAL and wanted is GateState.OPEN
    why = (
        f"{control} gives only some of the pool's repositories access"
        if partly
        else f"{control} was changed, or the configuration"
    )
    serving = [] if alone else [one.member.cluster for one in others if one.gate is GateState.OPEN]
    names = {"target": serving[0]} if serving and wanted is GateState.OPEN else {}
    # A switch copies the access from an open gate or an earlier switch; without either, it has nothing to restore.
    switched = member.state is not None and member.state.switched_at is not None
    if wanted is GateState.OPEN and (ajar or partly or switched or not member.member.gate.carries_access):
        names["active"] = member.member.cluster
    sentence = f"The gate of {member.name} is {member.gate.value} and should be {wanted.value}: {why}{end}."
    return GATE_NOT_AS_DESIRED.finding(
        member.name,
        sentence,
        (member.github_fact(f"{control} is {member.gate.value}"),),
        health=Health.FAILED if alone else Health.DEGRADED,
        names=member.names | names,
        impact=alone,
    )


GATE_NOT_AS_DESIRED = Rule(
    code="GateNotAsDesired",
    catalogue=("F10", "E8", "C9"),
    title="A gate is not as desired",
    looks_for="a gate that is shut or partly open and should be open, or open and should be shut; no switch runs",
    evidence_against="the gate is as desired",
    reaction=Reaction.ALERT,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=_gate_not_as_desired,
    hints=(
        "To restore the gates, which reopens {active}:",
        "arc-monitor switchover {pool} --to {active}",
        "arc-monitor explain {pool}",
        "{gh_api}/actions/runner-groups --jq '.runner_groups[] | select(.name==\"{group}\")'",
        "If {pool} should be served by {target} alone, make that the desired state:",
        "arc-monitor switchover {pool} --to {target} --force --dry-run",
    ),
    sources=(
        "actions/runner#2512",
        "ARC#3877",
    ),
    runbook="gate-not-as-desired",
    alert="ArcMonitorGateNotAsWanted",
    traits=Trait.LOCAL,
)


def _both_open(view: View) -> Iterator[Finding]:
    """Report that more than one gate of an active/standby pool is open, so jobs may go to either member."""
    for pool in sorted(view.pools):
        members = view.pools[pool]
        if members[0].pool.policy.serve is not Serve.ONE or members[0].moving:
            continue
        ajar = [member for member in members if member.gate in {GateState.OPEN, GateState.PARTIAL}]
        state = members[0].state
        wanted, overflow = (state.active, state.overflow) if state else ((), ())
        if sum(member.member.cluster not in overflow for member in ajar) < 2:
            continue
        names = listed([member.member.cluster for member in ajar])
        meant = f" ({wanted[0]})" if len(wanted) == 1 else ""
        surplus = [member.member.cluster for member in ajar if member.member.cluster not in (*wanted, *overflow)] or [
            names
        ]
        sentence = (
            f"{pool} should be served by one cluster{meant} and is open in {names}: that is safe, but GitHub decides "
            "where jobs go."
        )
        evidence = tuple(member.github_fact(f"the gate of {member.name} is {member.gate.value}") for member in ajar)
        yield BOTH_OPEN.finding(
            pool, sentence, evidence, health=Health.DEGRADED, names={"pool": pool, "target": surplus[0]}
        )


BOTH_OPEN = Rule(
    code="BothOpen",
    catalogue=("A9",),
    title="More than one gate of an active/standby pool is open",
    looks_for="two or more open gates in a pool with serve: one, with no switch or overflow under way",
    evidence_against="one open gate, or serve: all",
    reaction=Reaction.ALERT,
    severity=Severity.TICKET,
    kind=SubjectKind.POOL,
    find=_both_open,
    hints=(
        "Shut the gate that should not serve at GitHub, as docs/by-hand.md shows. If {target} should serve instead:",
        "arc-monitor switchover {pool} --to {target} --dry-run",
        "If both should serve, set serve: all in the pool's policy.",
        "If a standby's group lists only repositories that test it, name them in the pool's canary_repositories.",
    ),
    sources=("ARC#4004",),
    runbook="both-open",
    alert="ArcMonitorGateNotAsWanted",
)


_LOOK_AT_FENCE = (
    "arc-monitor explain {pool}",
    "The audit log shows who reopened it (Terraform, an administrator):",
    "{gh_api}/'audit-log?phrase=runner_group'",
    "To use it again:",
)

SHUT_WITHIN = 120.0
"""Seconds after the fence in which GitHub may still assign new jobs to the member."""

NEW_FOR = 900.0
"""Seconds for which one such job counts."""


def _fenced_member_serving(view: View) -> Iterator[Finding]:
    """Report that a fenced member gets jobs again: its gate was reopened, or new jobs start there."""
    for member in view.members:
        fence = member.fence
        if fence is None or member.moving:
            continue
        facts = _signs_of_serving(member, fence)
        if not facts:
            continue
        opened = any(one.gate is not GateState.SHUT for one in view.pools[member.pool.name] if one is not member)
        others = "The other members keep serving" if opened else "No other member is open"
        sentence = (
            f"{member.name} was fenced {span(view.now - fence.since)} ago ({fence.reason}) and serves again: "
            f"{facts[0].text}. {others}, and this one should be shut."
        )
        yield FENCED_MEMBER_SERVING.finding(
            member.name,
            sentence,
            facts,
            health=Health.DEGRADED,
            impact=worst(view.of(member)) is Health.FAILED,
            names=member.names | {"intent": fence.intent},
            hints=(*_LOOK_AT_FENCE, "arc-monitor resume {member}") if member.resumable else None,
        )


def _signs_of_serving(member: MemberView, fence: Fence) -> tuple[Evidence, ...]:
    facts: list[Evidence] = []
    if member.gate in {GateState.OPEN, GateState.PARTIAL}:
        facts.append(member.github_fact(f"its {member.member.gate.control} is {member.gate.value}"))
    # Earlier jobs stay assigned for up to 24 h and start once the member is repaired, so a start alone
    # proves nothing. Only webhooks show when a job was created.
    created = _newest_created(member)
    if created - fence.since > SHUT_WITHIN and member.at - created <= NEW_FOR:
        text = f"a job that was created {span(created - fence.since)} after the fence started there"
        facts.append(member.github_fact(text, created))
    return tuple(facts)


def _newest_created(member: MemberView) -> float:
    """Return when the newest job that started in its own runner group was created; 0.0 if unknown."""
    feed = member.github.observation.feed if member.github and member.github.observation else None
    if feed is None or member.shared:
        return 0.0
    group = member.member.gate.group.casefold()
    return next((at for name, at in feed.created.items() if name.casefold() == group), 0.0)


FENCED_MEMBER_SERVING = Rule(
    code="FencedMemberServing",
    catalogue=("A9", "F10"),
    title="A fenced member serves again",
    looks_for="a fenced member whose gate is not shut, or in which a job starts that was created after the fence "
    "(known from webhooks)",
    evidence_against="a shut gate and no new job that starts there, or a fence that was cleared",
    reaction=Reaction.ALERT,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=_fenced_member_serving,
    hints=(*_LOOK_AT_FENCE, "arc-monitor switchover --back {intent}"),
    sources=("ARC#3351",),
    runbook="fenced-member-serving",
    alert="ArcMonitorGateNotAsWanted",
    traits=Trait.LOCAL,
    second_look=True,
)
