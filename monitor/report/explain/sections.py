"""Parts of an explanation that all subjects share: verdict, findings, checks, decision."""

from collections.abc import Collection, Iterable, Iterator, Sequence

from monitor.model.text import ago, duration, is_command, reach
from monitor.report.document.schema import (
    CheckDoc,
    DecisionDoc,
    DrillDoc,
    FindingDoc,
    GapDoc,
    OutlookDoc,
    PoolDoc,
    VerdictDoc,
)
from monitor.report.layout import Line, clock

STYLES = {"healthy": "green", "degraded": "yellow", "failed": "bold red", "blind": "magenta"}
QUIET = "dim"
HEAD = "bold"
_MARKS = {True: ("ok", "green"), False: ("NO", "bold red"), None: (" ?", "magenta")}
_MANY = 3
_AGE = 14
"""Width of the column with the age."""


def title(name: str, verdict: VerdictDoc, now: float) -> Line:
    """Return the most important line: name, health, and since when."""
    word = verdict.health.upper() if verdict.health in {"failed", "blind"} else verdict.health
    lasted = f"for {duration(now - verdict.since)}, since {clock(verdict.since)}"
    turning = f"; turning {verdict.run.towards}" if verdict.run else ""
    return Line(f"{word} {lasted}{turning}", lead=f"{name}  ", style=STYLES.get(verdict.health, ""), lead_style=HEAD)


def head(text: str) -> Iterator[Line]:
    """Return the heading of a part, with a blank line above it."""
    yield Line()
    yield Line(text, style=HEAD)


def remedies(pools: Iterable[PoolDoc], overall: str = "") -> Iterator[Line]:
    """Return what an operator can do now so that jobs run again; for pools that differ in it, the ``overall`` one."""
    found = {pool.decision.remedy for pool in pools if pool.decision and pool.decision.remedy}
    if found:
        yield Line(found.pop() if len(found) == 1 else overall, style=HEAD)


def why(verdict: VerdictDoc, now: float, above: Collection[str] = (), *, brief: bool = False) -> Iterator[Line]:
    """Return a pending change of the verdict, the findings with their evidence, and the causes ruled out.

    Args:
        verdict: of the subject.
        now: the document's time.
        above: codes that are on the page already, and are only named.
        brief: shorten findings that the chosen one outranks to a line each.
    """
    if verdict.run is not None:
        run = verdict.run
        readings = f"{min(run.readings, run.needed)} of {run.needed} readings"
        text = f"seen as {run.towards} since {clock(run.since)}, {readings}; held {ago(run.due_at, now)}"
        yield Line(text, indent=2, style=STYLES.get(run.towards, ""))
    for number, finding in enumerate(verdict.findings):
        chosen = number == 0
        if finding.code in above:
            yield Line(f"{'because of' if chosen else 'also'} {finding.code}, above", indent=2, style=QUIET)
        elif brief and not chosen:
            yield Line(finding.sentence, indent=2, lead=f"also {finding.code}: ", lead_style=QUIET)
        else:
            yield from _finding(finding, now, chosen=chosen, outranked=verdict.outranked)


def unknown(verdict: VerdictDoc) -> Iterator[Line]:
    """Return the names of missing inputs."""
    if verdict.unknown:
        yield from head("Not known")
    yield from (Line(item, indent=2, lead=" ?  ", lead_style="magenta") for item in verdict.unknown)


def signals(verdict: VerdictDoc, now: float) -> Iterator[Line]:
    """Return the newest result on each path."""
    if verdict.signals:
        yield from head("Signals")
    for signal in verdict.signals:
        style = {"ok": "green", "unknown": "magenta"}.get(signal.answer, "bold red")
        when = ago(signal.at, now)
        text = f"{signal.path} {signal.answer}" + (f"  {signal.detail}" if signal.detail else "")
        yield Line(text, indent=2, lead=f"{when:<{_AGE}}", style=style, lead_style=QUIET)


def _finding(finding: FindingDoc, now: float, *, chosen: bool, outranked: Sequence[str]) -> Iterator[Line]:
    yield from head(f"{('Because' if chosen else 'Also, of lower rank')}: {finding.code}")
    yield Line(finding.sentence, indent=2)
    since = "" if finding.since is None else f"since {clock(finding.since)} ({ago(finding.since, now)}), "
    yield Line(f"{since}{finding.severity}, asks for: {finding.reaction}", indent=2, style=QUIET)
    for item in finding.evidence:
        text = f"{item.path}, {ago(item.at, now)}: {item.text}"
        yield Line(text, indent=2, lead=f"{clock(item.at)}  ", lead_style=QUIET)
    if chosen and outranked:
        yield Line(", ".join(outranked), indent=2, lead="ruled out as the cause: ", lead_style=QUIET)
    yield Line(finding.would_change, indent=2, lead="would change the verdict: ", lead_style=QUIET)
    if not chosen:
        yield Line(f"arc-monitor explain {finding.code}", indent=2, lead="runbook: ", style=QUIET)
        return
    yield Line("what to do:", indent=2, style=QUIET)
    yield from hints(finding.hints)
    yield Line(f"arc-monitor explain {finding.code}", indent=4, lead="runbook: ", style=QUIET)


def hints(items: Iterable[str]) -> Iterator[Line]:
    """Return commands, which are never wrapped, and sentences."""
    for hint in items:
        command = is_command(hint)
        yield Line(hint, indent=4, lead="$ " if command else "- ", lead_style=QUIET, whole=command)


def decided(pool: PoolDoc, now: float, printed: Collection[str] = ()) -> Iterator[Line]:
    """Return the decision for a pool, what blocks it, and what comes next and when.

    Sentences in ``printed`` are on the page already and not repeated.
    """
    yield from head(f"Decision for {pool.name} (mode {pool.mode}, serves {pool.serve}, {_epoch(pool)})")
    if pool.decision is None:
        yield Line("none yet: the first cycle has not ended", indent=2)
    else:
        yield from _decision(pool.decision, pool, now, printed)
    if pool.relief is not None:
        yield from _decision(pool.relief, pool, now, printed)
    yield from _next(pool.outlook, now)
    if pool.takeover is not None and pool.takeover.sentence != pool.outlook.sentence:
        lead, _, answer = pool.takeover.sentence.partition(": ")
        yield Line(answer, indent=2, lead=f"{lead[:1].lower()}{lead[1:]}: ", lead_style=HEAD)
    if pool.cooldown_until is not None:
        yield Line(f"{clock(pool.cooldown_until)}, {ago(pool.cooldown_until, now)}", indent=2, lead="cool-down until ")
    yield Line(
        f"{pool.switches_today} of {pool.switches_allowed}",
        indent=2,
        lead="automatic switches in 24h: ",
        style=QUIET,
    )
    yield from _drill(pool.drill, now)


def in_brief(pools: Sequence[PoolDoc], now: float, printed: Collection[str] = ()) -> Iterator[Line]:
    """Return the decisions for pools and what comes next, in two lines each; pools without one are left out."""
    stirred = [pool for pool in pools if pool.decision is not None and pool.decision.kind != "none"]
    if stirred:
        yield from head("Decisions")
    for pool in stirred:
        if pool.decision is not None:
            lead = f"{pool.name}: {pool.decision.kind} ({pool.decision.code}): "
            yield Line(_without_repeats(pool.decision.sentence, printed), indent=2, lead=lead, lead_style=HEAD)
        yield from _next(pool.outlook, now)


def _without_repeats(sentence: str, printed: Collection[str]) -> str:
    """Return the sentence without a finding's sentence at its end that is on the page already."""
    if sentence in printed:
        return "see the finding of that name"
    return next((sentence.removesuffix(f": {one}") for one in printed if sentence.endswith(f": {one}")), sentence)


def _epoch(pool: PoolDoc) -> str:
    return "nothing desired yet" if pool.epoch is None else f"epoch {pool.epoch}, phase {pool.phase}"


def _decision(decision: DecisionDoc, pool: PoolDoc, now: float, printed: Collection[str]) -> Iterator[Line]:
    style = {"switch": "bold blue", "propose": "bold yellow", "hold": "yellow"}.get(decision.kind, "")
    lead = f"{decision.kind} ({decision.code}): "
    yield Line(_without_repeats(decision.sentence, printed), indent=2, lead=lead, lead_style=style)
    for block in decision.blocks:
        clears = "" if block.clears_at is None else f" (clears {ago(block.clears_at, now)})"
        yield Line(f"{block.sentence}{clears}", indent=2, lead=f"blocked by {block.code}: ", lead_style="yellow")
    if not decision.source or (not decision.target and pool.serve == "one"):
        return
    steps = [f"opens {', '.join(decision.target)}"] if decision.target else []
    steps.insert(0 if pool.order == "fence-first" else len(steps), f"shuts {', '.join(decision.source)}")
    effect = ", then ".join(steps)
    scope = f"; {', '.join(decision.scope)} would move too, behind the same gate" if decision.scope else ""
    yield Line(effect + scope, indent=2, lead="effect: ", lead_style=QUIET)
    for line in reach(decision.loses, decision.gets, decision.cut_off):
        yield Line(line, indent=4)
    if decision.proposal:
        yield Line(f"arc-monitor approve {decision.proposal}", indent=4, lead="$ ", lead_style=QUIET, whole=True)
        yield Line(f"arc-monitor deny {decision.proposal}", indent=4, lead="$ ", lead_style=QUIET, whole=True)
        yield Line("arc-monitor undo ID, with the id that approve prints", indent=2, lead="undo: ", lead_style=QUIET)


def _next(outlook: OutlookDoc, now: float) -> Iterator[Line]:
    when = "" if outlook.at is None else f" ({clock(outlook.at)}, {ago(outlook.at, now)})"
    yield Line(f"{outlook.sentence}{when}", indent=2, lead="next: ", lead_style=HEAD)


def _drill(drill: DrillDoc, now: float) -> Iterator[Line]:
    if drill.every is None and drill.last_at is None:
        return
    passed = "never" if drill.passed_at is None else ago(drill.passed_at, now)
    tried = "never" if drill.last_at is None else ago(drill.last_at, now)
    every = "" if drill.every is None else f", one is due every {duration(drill.every)}"
    yield Line(f"succeeded {passed}, last tried {tried}{every}", indent=2, lead="drill: ", style=QUIET)


def unread(gaps: Sequence[GapDoc], source: str = "") -> Iterator[Line]:
    """Return the missing parts of an observation, one line for each reason; ``source`` is left out of their names."""
    if gaps:
        yield from head("Could not be read")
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
        yield Line(f"not known: {names}{age}", indent=2, lead=" ? ", lead_style="magenta")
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
    """Return how many checks passed, failed, and are not known."""
    passed = sum(check.passed is True for check in items)
    failed = sum(check.passed is False for check in items)
    counts = [f"{passed} passed", f"{failed} failed" if failed else "", _unknown(len(items) - passed - failed)]
    return ", ".join(one for one in counts if one)


def _unknown(number: int) -> str:
    return f"{number} not known" if number else ""
