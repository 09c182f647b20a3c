"""Parts of an explanation that all subjects share: verdict, findings, checks, decision."""

from collections.abc import Collection, Iterable, Iterator, Sequence

from monitor.model.text import ago, count, duration, full_stop, is_command, listed, quoted, reach
from monitor.records.wording import answer_name, decision_name, health_name, policy_name, timed_outlook
from monitor.status.schema import (
    CheckDoc,
    ConflictDoc,
    DecisionDoc,
    DrillDoc,
    FindingDoc,
    GapDoc,
    OutlookDoc,
    PoolDoc,
    RunDoc,
    VerdictDoc,
)
from monitor.system.terminal import Line, clock
from monitor.terminal.conflicts import contender_lines

STYLES = {"healthy": "green", "degraded": "yellow", "failed": "bold red", "blind": "magenta"}
STATE_STYLES = {"down": "bold red", "stalled": "bold red", "slow": "yellow", "full": "yellow", "unknown": "magenta"}
"""The service states in which jobs are, or may be, late."""
QUIET = "dim"
HEAD = "bold"
_MARKS = {True: ("ok", "green"), False: ("NO", "bold red"), None: (" ?", "magenta")}
_SEVERITIES = {"page": "Critical", "ticket": "Warning", "info": "Informational"}
_REACTIONS = {
    "none": "no action needed",
    "alert": "alert only",
    "hold": "puts failover on hold",
    "propose": "failover needs approval",
    "switch-member": "calls for a failover",
    "switch-cluster": "calls for a failover of the whole cluster",
}
_MANY = 3
_AGE = 14
"""Width of the column with the age."""


def title(name: str, verdict: VerdictDoc, now: float) -> Line:
    """Return the most important line: name, health, and since when."""
    word = health_name(verdict.health)
    word = word.upper() if verdict.health in {"failed", "blind"} else word
    lasted = f"since {clock(verdict.since)}"
    if now - verdict.since >= 1:
        lasted = f"for {duration(now - verdict.since)}, {lasted}"
    turning = f"; {trend(verdict.run)}" if verdict.run else ""
    return Line(f"{word} {lasted}{turning}", lead=f"{name}  ", style=STYLES.get(verdict.health, ""), lead_style=HEAD)


def trend(run: RunDoc) -> str:
    """Return the pending change of a verdict in a word or two."""
    return "recovering" if run.towards == "healthy" else f"possibly {health_name(run.towards)}"


def head(text: str) -> Iterator[Line]:
    """Return the heading of a part, with a blank line above it."""
    yield Line()
    yield Line(text, style=HEAD)


def remedies(pools: Iterable[PoolDoc], overall: str = "") -> Iterator[Line]:
    """Return what an operator can do now so that jobs run again; for pools that differ in it, the ``overall`` one."""
    found = {pool.decision.remedy for pool in pools if pool.decision and pool.decision.remedy}
    if found:
        yield Line(found.pop() if len(found) == 1 else overall, style=HEAD)


def why(
    verdict: VerdictDoc, now: float, above: Collection[str] = (), *, failover: bool, brief: bool = False
) -> Iterator[Line]:
    """Return a pending change of the verdict, the findings with their evidence, and the causes ruled out.

    Args:
        verdict: of the subject.
        now: the document's time.
        above: codes that are on the page already, and are only named.
        failover: whether the subject has a pool that can fail over, so that a finding's effect on that matters.
        brief: shorten findings that the chosen one outranks to a line each.
    """
    if verdict.run is not None:
        run = verdict.run
        progress = f", {run.readings} of {count(run.needed, 'check')}" if run.readings < run.needed else ""
        state = health_name(run.towards).capitalize()
        due = ago(run.due_at, now) if run.due_at > now else "shortly"
        text = f"{state} since {clock(run.since)} (unconfirmed{progress}). Confirmation is due {due}."
        yield Line(text, indent=2, style=STYLES.get(run.towards, ""))
    for number, finding in enumerate(verdict.findings):
        chosen = number == 0
        if finding.code in above:
            yield Line(f"{'Cause' if chosen else 'Also'}: {finding.code} (see above)", indent=2, style=QUIET)
        elif brief and not chosen:
            yield Line(finding.sentence, indent=2, lead=f"Also {finding.code}: ", lead_style=QUIET)
        else:
            yield from _finding(finding, now, chosen=chosen, outranked=verdict.outranked, failover=failover)


def unknown(verdict: VerdictDoc) -> Iterator[Line]:
    """Return the names of missing inputs."""
    if verdict.unknown:
        yield from head("Missing data")
    yield from (Line(item, indent=2, lead=" ?  ", lead_style="magenta") for item in verdict.unknown)


def signals(verdict: VerdictDoc, now: float) -> Iterator[Line]:
    """Return the newest result on each path."""
    if verdict.signals:
        yield from head("Signals")
    for signal in verdict.signals:
        style = {"ok": "green", "unknown": "magenta"}.get(signal.answer, "bold red")
        when = ago(signal.at, now)
        text = f"{signal.path} {answer_name(signal.answer)}" + (f"  {signal.detail}" if signal.detail else "")
        yield Line(text, indent=2, lead=f"{when:<{_AGE}}", style=style, lead_style=QUIET)


def _finding(
    finding: FindingDoc, now: float, *, chosen: bool, outranked: Sequence[str], failover: bool
) -> Iterator[Line]:
    yield from head(f"{'Cause' if chosen else 'Also detected'}: {finding.code}")
    yield Line(finding.sentence, indent=2)
    since = "" if finding.since is None else f" since {clock(finding.since)} ({ago(finding.since, now)})"
    severity = _SEVERITIES.get(finding.severity, finding.severity)
    reaction = f"; {_REACTIONS.get(finding.reaction, finding.reaction)}" if failover else ""
    yield Line(f"{severity}{since}{reaction}", indent=2, style=QUIET)
    for item in finding.evidence:
        text = f"{item.path}, {ago(item.at, now)}: {item.text}"
        yield Line(text, indent=2, lead=f"{clock(item.at)}  ", lead_style=QUIET)
    if chosen and outranked:
        yield Line(", ".join(outranked), indent=2, lead="Ruled out as the root cause: ", lead_style=QUIET)
    yield Line(finding.would_change, indent=2, lead="Clears when ", lead_style=QUIET)
    if not chosen:
        yield Line(f"arc-monitor explain {finding.code}", indent=2, lead="Runbook: ", style=QUIET)
        return
    yield Line("What to do:", indent=2, style=QUIET)
    yield from _steps(finding.code, finding.warning, finding.hints)


def _steps(code: str, warning: str, steps: Iterable[str]) -> Iterator[Line]:
    if warning:
        yield Line(warning, indent=4, lead="! ", style="bold yellow")
    yield from hints(step for step in steps if step != warning)
    yield Line(f"arc-monitor explain {code}", indent=4, lead="Runbook: ", style=QUIET)


def session_conflicts(conflicts: Iterable[ConflictDoc], explained: Collection[tuple[str, str]]) -> Iterator[Line]:
    """Return the listeners of each conflict, with its cause and fix unless its code and pool are ``explained``.

    The fix is long, so only the first conflict with each code has it.
    """
    with_fix: set[str] = set()
    for conflict in conflicts:
        yield from head(f"Listeners that need the session of {conflict.scale_set}")
        yield from contender_lines(conflict, names=True)
        if any((conflict.code, pool) in explained for pool in conflict.pools):
            continue
        if conflict.code in with_fix:
            yield Line(f"arc-monitor explain {quoted(conflict.pools[0])}", indent=2, lead="Safe fix: $ ", whole=True)
            continue
        with_fix.add(conflict.code)
        yield from head(f"Cause: {conflict.code}")
        yield Line(conflict.sentence, indent=2)
        for line in dict.fromkeys(contender.log_line for contender in conflict.contenders if contender.log_line):
            yield Line(line, indent=2, lead="Last log line: ", lead_style=QUIET)
        yield Line("What to do:", indent=2, style=QUIET)
        yield from _steps(conflict.code, conflict.warning, conflict.hints)


def counts_lines(counts: str, indent: int) -> list[Line]:
    """Return a pipeline's counts with jobs and runners on a line each, because together they exceed 80 columns."""
    return [Line(part, indent=indent, style=QUIET) for part in counts.split("; ") if part]


def hints(items: Iterable[str]) -> Iterator[Line]:
    """Return commands, which are never wrapped, and sentences."""
    for hint in items:
        command = is_command(hint)
        yield Line(hint, indent=4, lead="$ " if command else "- ", lead_style=QUIET, whole=command)


def decided(pool: PoolDoc, now: float, printed: Collection[str] = ()) -> Iterator[Line]:
    """Return the decision for a pool, what blocks it, and what comes next and when.

    Sentences in ``printed`` are on the page already and not repeated.
    """
    if not pool.can_fail_over:
        yield from _without_failover(pool, now, printed)
        return
    yield from head(f"Decision for {pool.name} ({policy_name(pool.mode, pool.serve)})")
    if pool.decision is None:
        yield Line("None yet. Waiting for the first cycle.", indent=2)
    else:
        yield from _decision(pool.decision, pool, now, printed)
    if pool.relief is not None:
        yield from _decision(pool.relief, pool, now, printed)
    yield from _next(pool.outlook, now)
    if pool.takeover is not None and pool.takeover.sentence != pool.outlook.sentence:
        yield Line(pool.takeover.sentence, indent=2)
    if pool.cooldown_until is not None:
        yield Line(f"{clock(pool.cooldown_until)} ({ago(pool.cooldown_until, now)})", indent=2, lead="Cooldown until ")
    yield Line(
        f"{pool.switches_today} of {pool.switches_allowed}",
        indent=2,
        lead="Automatic switches in the last 24h: ",
        style=QUIET,
    )
    yield from _drill(pool.drill, now)


def _without_failover(pool: PoolDoc, now: float, printed: Collection[str]) -> Iterator[Line]:
    """Return what comes next for a pool with one cluster, after any problem of GitHub or the daemon that affects it."""
    yield Line()
    if pool.decision is not None and pool.decision.kind != "none" and pool.decision.sentence not in printed:
        yield Line(pool.decision.sentence, indent=2, lead=f"{pool.decision.code}: ")
        yield from hints(pool.decision.hints)
    yield from _next(pool.outlook, now)


def in_brief(pools: Sequence[PoolDoc], now: float, printed: Collection[str] = ()) -> Iterator[Line]:
    """Return the decisions for pools and what comes next, in two lines each; pools without one are left out."""
    pending = [pool for pool in pools if pool.can_fail_over and pool.decision and pool.decision.kind != "none"]
    if pending:
        yield from head("Decisions")
    for pool in pending:
        if pool.decision is not None:
            lead = f"{pool.name}, {decision_name(pool.decision.kind)} ({pool.decision.code}): "
            yield Line(_without_repeats(pool.decision.sentence, printed), indent=2, lead=lead, lead_style=HEAD)
        yield from _next(pool.outlook, now)


def _without_repeats(sentence: str, printed: Collection[str]) -> str:
    """Return the sentence without a finding's sentence at its end that is on the page already."""
    if sentence in printed:
        return "See the finding for details."
    repeated = next((finding for finding in printed if finding and sentence.endswith(f" {finding}")), "")
    return sentence.removesuffix(repeated).rstrip(": ")


def _decision(decision: DecisionDoc, pool: PoolDoc, now: float, printed: Collection[str]) -> Iterator[Line]:
    style = {"switch": "bold blue", "propose": "bold yellow", "hold": "yellow"}.get(decision.kind, "")
    lead = "" if decision.kind == "none" else f"{decision_name(decision.kind).capitalize()} ({decision.code}): "
    yield Line(_without_repeats(decision.sentence, printed), indent=2, lead=lead, lead_style=style)
    for block in decision.blocks:
        clears = f" Clears {ago(block.clears_at, now)}." if (block.clears_at or 0.0) > now else ""
        yield Line(full_stop(block.sentence) + clears, indent=2, lead=f"Blocked by {block.code}: ", lead_style="yellow")
    if not decision.source or (not decision.target and pool.serve == "one"):
        return
    steps = [f"open {', '.join(decision.target)}"] if decision.target else []
    steps.insert(0 if pool.order == "fence-first" else len(steps), f"close {', '.join(decision.source)}")
    effect = ", then ".join(steps)
    scope = f" {listed(decision.scope)} would move too (same gate)." if decision.scope else ""
    yield Line(f"{effect}.{scope}", indent=2, lead="Plan: ", lead_style=QUIET)
    for line in reach(decision.loses, decision.gets, decision.cut_off):
        yield Line(line, indent=4)
    if decision.proposal:
        yield Line(f"arc-monitor approve {decision.proposal}", indent=4, lead="$ ", lead_style=QUIET, whole=True)
        yield Line(f"arc-monitor deny {decision.proposal}", indent=4, lead="$ ", lead_style=QUIET, whole=True)
        yield Line("run arc-monitor undo with the ID that approve prints", indent=2, lead="To undo: ", lead_style=QUIET)


def _next(outlook: OutlookDoc, now: float) -> Iterator[Line]:
    yield Line(timed_outlook(outlook.sentence, outlook.at, now), indent=2, lead="Next: ", lead_style=HEAD)


def _drill(drill: DrillDoc, now: float) -> Iterator[Line]:
    if drill.every is None and drill.last_at is None:
        return
    if drill.last_at is None:
        result = "No drill has run yet."
    elif drill.passed_at is None:
        result = f"Last drill: {ago(drill.last_at, now)}. No drill has passed yet."
    elif drill.passed_at >= drill.last_at:
        result = f"Last drill: passed {ago(drill.passed_at, now)}."
    else:
        result = f"Last drill: {ago(drill.last_at, now)}. Last success: {ago(drill.passed_at, now)}."
    every = "" if drill.every is None else f" Drills run every {duration(drill.every)}."
    yield Line(result + every, indent=2, style=QUIET)


def unread(gaps: Sequence[GapDoc], source: str = "") -> Iterator[Line]:
    """Return the missing parts of an observation, one line for each reason; ``source`` is left out of their names."""
    if gaps:
        yield from head("Failed to read")
    for reason in dict.fromkeys(gap.reason for gap in gaps):
        parts = [f"{gap.source} {gap.part}".removeprefix(f"{source} ") for gap in gaps if gap.reason == reason]
        yield Line(f"{', '.join(dict.fromkeys(parts))}: {reason}", indent=2, lead=" ? ", lead_style="magenta")


def checks(items: Sequence[CheckDoc], now: float, *, all_of_them: bool = True) -> Iterator[Line]:
    """Return checks with their ages, failed ones first; passed ones only if ``all_of_them`` is set.

    Many unknown checks share one line: they have one cause, which is shown elsewhere.
    """
    lost = [check for check in items if check.passed is None]
    if len(lost) > _MANY:
        items = [check for check in items if check.passed is not None]
        names = ", ".join(check.name for check in lost)
        age = f" ({ago(lost[0].at, now)})" if lost[0].at is not None else ""
        yield Line(f"{len(lost)} checks have no data: {names}{age}", indent=2, lead=" ? ", lead_style="magenta")
    order = sorted(items, key=lambda check: (check.passed is True, check.passed is None))
    width = max((len(check.name) for check in items), default=0)
    for check in order:
        if check.passed and not all_of_them:
            continue
        mark, style = _MARKS[check.passed]
        age = "" if check.at is None else f" ({ago(check.at, now)})"
        lead = f"{mark} {check.name:<{width}}  "
        yield Line(f"{check.text}{age}", indent=2, lead=lead, lead_style=style)


def tally(items: Sequence[CheckDoc]) -> str:
    """Return how many checks passed, failed, and have no result."""
    passed = sum(check.passed is True for check in items)
    failed = sum(check.passed is False for check in items)
    counts = [f"{passed} passed", f"{failed} failed" if failed else "", _unknown(len(items) - passed - failed)]
    return ", ".join(one for one in counts if one)


def _unknown(number: int) -> str:
    return f"{number} unknown" if number else ""
