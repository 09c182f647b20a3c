"""Rule ``RunnersPending``: a member gets jobs, and the runners for them do not start."""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from monitor.assess.flow import (
    aged,
    bound_in_vain,
    full,
    group_quiet,
    may_wait,
    serves,
    short_of_runners,
    starved,
)
from monitor.assess.listener_memory import last_words
from monitor.assess.rule import CONTROLLER_LOG, CRASHED, DELETE_FAILED, NOT_STARTED, QUOTA, Rule, for_runners
from monitor.assess.view import MemberView, View
from monitor.model.text import count, span
from monitor.model.verdict import Evidence, Finding, Health, Reaction, Severity, SubjectKind

_REASONS = 3

_EXPLAIN = "arc-monitor explain {pool}"

_LISTENER_DOWN = (
    "Its listener's last words say why; no runner is at fault.",
    "kubectl --context {context} -n {listener_namespace} logs {listener} --tail=50 --timestamps",
    "kubectl --context {context} -n {listener_namespace} get autoscalinglisteners,pods",
    _EXPLAIN,
)

_NONE_CREATED = (
    "No pod is at fault. The listener asks for runners and the controller creates them: look at both.",
    "kubectl --context {context} -n {listener_namespace} logs {listener} --tail=20 --timestamps",
    CONTROLLER_LOG,
    _EXPLAIN,
)


@dataclass(frozen=True, slots=True)
class _Gap:
    """Runners that are wanted and do not run; ``assigned`` of the wanted ones are for jobs, the others are kept idle.

    ``untried`` means that ARC has not even created them, which it does only while the listener requests them.
    """

    since: float
    wanted: int
    running: int
    pending: int
    failed: int
    assigned: int
    untried: bool

    @property
    def most(self) -> bool:
        """Return whether at least half of the wanted runners do not run."""
        return (self.wanted - self.running) * 2 >= self.wanted

    @property
    def text(self) -> str:
        wanted = count(self.wanted, "runner")
        return f"{wanted} wanted, {self.running} running, {self.pending} pending, {self.failed} failed"


def find(view: View) -> Iterator[Finding]:
    """Yield at most one finding for each member."""
    for member in view.members:
        gap, few = _gap(member), _too_few(member, view.now)
        lasted = member.at - gap.since if gap else 0.0
        # Where some jobs still start, minutes without a start only mean that the few runners have long jobs.
        if few is not None and serves(member, member.thresholds.queue_age):
            yield few
        elif gap is not None and lasted >= member.thresholds.pending_after:
            yield _finding(view, member, gap, lasted)
        elif few is not None:
            yield few


def _gap(member: MemberView) -> _Gap | None:
    stuck, sets, scale_set = member.memory.stuck, member.runner_sets, member.scale_set
    if stuck is None or not sets or scale_set is None:
        return None
    wanted, running = sum(one.desired for one in sets), sum(one.running for one in sets)
    pending, failed = sum(one.pending for one in sets), sum(one.failed for one in sets)
    if wanted <= running:
        return None
    untried, listener = not pending and not failed, member.listener
    # A started job ends the period too: in a full cluster, one job starts when another has ended.
    since = max(stuck.since, member.last_job_at or stuck.since)
    if untried and listener is not None and listener.ran_for is not None and not listener.looping:
        since = max(since, member.at - listener.ran_for)  # it has only now asked for them
    return _Gap(since, wanted, running, pending, failed, max(0, wanted - scale_set.min_runners), untried)


def _too_few(member: MemberView, now: float) -> Finding | None:
    """Return the finding about runners that start only where others have ended, while users wait."""
    lacked, text, waits = member.memory.lacked, short_of_runners(member), aged(member, now)
    if waits is None or lacked is None or not text or full(member):
        return None
    facts = (member.cluster_fact(text), *_reasons(member), waits)
    sentence = f"{member.name} can't start enough runners: {text}; {waits.text}."
    return replace(_alert(member, sentence, facts, lacked.since), impact=True)


def _finding(view: View, member: MemberView, gap: _Gap, lasted: float) -> Finding:
    where = f"{member.name}"
    facts = (member.cluster_fact(f"{gap.text}, and none has started for {span(lasted)}", member.at), *_reasons(member))
    if gap.assigned == 0:
        sentence = (
            f"The idle runners that {where} should keep do not start ({gap.text}) for {span(lasted)}; no job waits "
            "for them yet."
        )
        return _alert(member, sentence, facts, gap.since)
    if not gap.most:
        why = "ARC creates none" if gap.untried else "the cluster is full"
        sentence = f"{where} can't start more runners for {span(lasted)} ({gap.text}): {why}."
        return _alert(member, sentence, facts, gap.since)
    if member.awaits_nodes(lasted):
        sentence = f"{where} waits for new nodes for {span(lasted)} ({gap.text}): the cluster's autoscaler adds them."
        return replace(_alert(member, sentence, facts, gap.since), impact=True)
    none = f"and ARC has created none for {span(lasted)}" if gap.untried else f"none started for {span(lasted)}"
    sentence = f"{where} takes jobs but starts no runners: {count(gap.assigned, 'job')} assigned, {gap.text}, {none}."
    hints = _NONE_CREATED if gap.untried else (*for_runners(member.troubles), _EXPLAIN)
    impact = True
    if gap.untried and member.listener_down:
        impact, listener = may_wait(view, member), member.listener
        down = "hangs" if listener is not None and listener.hangs else "is down"
        sentence = (
            f"{where} has started no runner for {span(lasted)}: its listener {down}. It last asked for "
            f"{count(gap.wanted, 'runner')}, of which {gap.running} run."
        )
        death = listener.death if listener else None
        facts, hints = (*facts, *((last_words(member, death),) if death else ())), _LISTENER_DOWN
    return RULE.finding(
        member.name,
        sentence,
        facts + _github(member, view.now) + _service(member),
        health=Health.FAILED,
        names=member.names,
        since=gap.since,
        impact=impact,
        hints=hints,
    )


def _alert(member: MemberView, sentence: str, facts: tuple[Evidence, ...], since: float) -> Finding:
    return RULE.finding(
        member.name,
        sentence,
        facts,
        health=Health.DEGRADED,
        names=member.names,
        since=since,
        reaction=Reaction.ALERT,
        severity=Severity.TICKET,
        hints=(*for_runners(member.troubles), _EXPLAIN),
    )


def _github(member: MemberView, now: float) -> tuple[Evidence, ...]:
    """Return evidence from GitHub that jobs wait too long or that none starts in the group; () if there is none."""
    found = starved(member, now) or aged(member, now)
    if found is not None:
        return (found,)
    if group_quiet(member) and member.counts is not None:
        window = span(member.starts_within)
        busy = member.counts.working
        text = f"no job has started in runner group {member.member.gate.group} for {window} or more, {busy} running"
        return (member.github_fact(text),)
    return ()


def _reasons(member: MemberView) -> tuple[Evidence, ...]:
    """Return the most frequent reasons why runners do not start, as ARC and Kubernetes report them."""
    return tuple(
        member.cluster_fact(
            f"{one.count} {one.phase} {one.reason}".rstrip() + (f": {one.message}" if one.message else "")
        )
        for one in member.troubles[:_REASONS]
    )


def _service(member: MemberView) -> tuple[Evidence, ...]:
    """Return evidence from the Actions service that assigned jobs have no runners; () if there is none."""
    reported = bound_in_vain(member)
    return (reported,) if reported else ()


RULE = Rule(
    code="RunnersPending",
    catalogue=("D1", "D3", "D4", "D5", "D9"),
    title="Runners do not start",
    looks_for="runners wanted for assigned jobs that do not run, none started for pending_after; half of them or more",
    evidence_against="a runner that starts, or no more runners wanted; the same in the other clusters; nodes that the "
    "autoscaler is adding, for ten minutes",
    reaction=Reaction.SWITCH_MEMBER,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=find,
    hints=(
        *NOT_STARTED,
        *CRASHED,
        *QUOTA,
        *DELETE_FAILED,
        _EXPLAIN,
    ),
    sources=("pytorch/ci-infra#499", "ARC#4515", "ARC#4654", "ARC#3428", "JiRaska/open-bank-oss#908"),
    runbook="runners-pending",
)
