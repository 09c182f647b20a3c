"""Write the incident report of a switch in Markdown, section by section.

Names and reasons come from people and clusters. They are escaped, so that they stay text.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from operator import itemgetter

from monitor.decide.reruns.search import shut_members, strands
from monitor.decide.wording import step_label
from monitor.model.fleet import HOSTED
from monitor.model.member_name import MemberName, member_name
from monitor.model.switch import (
    Course,
    HistoryEntry,
    Intent,
    LeftBehind,
    Outcome,
    PoolState,
    StepAction,
    StepRecord,
    SwitchKind,
)
from monitor.model.text import clock, count, date, duration, full_stop, listed, plain, quoted
from monitor.records.wording import event_name, kind_name, outcome_name
from monitor.reports.timeline import (
    Milestone,
    RecordedTimeline,
    Stage,
    incident_around,
    is_verdict,
    of_incident,
    of_switch,
    ordered,
)

_SPECIAL = re.compile(r"([\\`*_{}\[\]<>#|!~])")

_CODE_SPAN = re.compile(r"(?<!`)`([^`\s][^`]*)`(?!`)")
"""Text between single backticks. Markdown pairs longer runs of backticks differently, so those are escaped."""

_WEB = re.compile(r"https?://[!#-;=?-\[\]-{}~]+")
"""A web address without characters that would end a link or a table's cell."""


def prose(words: str) -> str:
    """Return foreign text with Markdown's special characters escaped."""
    return _SPECIAL.sub(r"\\\1", " ".join(plain(words).split()))


def link(words: str, url: str) -> str:
    """Return foreign text as a link; only the text if the address is no web address."""
    return f"[{prose(words)}](<{url}>)" if _WEB.fullmatch(url) else prose(words)


def code(words: str) -> str:
    """Return foreign text for use between two backticks."""
    return " ".join(plain(words).split()).replace("`", "'").replace("|", "\\|")


def remarked(words: str) -> str:
    """Return escaped foreign text, keeping the commands in backticks as code."""
    parts = _CODE_SPAN.split(plain(words))
    return "".join(f"`{code(part)}`" if number % 2 else _spaced(part) for number, part in enumerate(parts))


def _spaced(words: str) -> str:
    """Return foreign text as ``prose`` does, with the space at its ends."""
    return f"{' ' if words[:1].isspace() else ''}{prose(words)}{' ' if words.strip() and words[-1:].isspace() else ''}"


def names(items: Iterable[str]) -> str:
    """Return foreign names, separated by commas."""
    return ", ".join(map(prose, items))


_FENCING = frozenset({SwitchKind.FAILOVER, SwitchKind.DRAIN})
NOTHING = "No action needed."
_STANDS = frozenset({Outcome.DONE, Outcome.INCOMPLETE})
"""Outcomes after which a switch is in force: gates are as desired, and fences are set."""


def left(intent: Intent, pools: Mapping[str, PoolState] | None = None) -> tuple[str, ...]:
    """Return what is left to do, in sentences of Markdown, and the way back.

    Args:
        intent: the switch.
        pools: current desired state; None if it is not known.
    """
    if intent.outcome is None:
        undo = f"`arc-monitor undo {code(intent.id)}`"
        return (f"The switch is still in progress. Follow it with `arc-monitor status`, or roll it back with {undo}.",)
    if intent.outcome not in _STANDS:
        return tuple(_broken_off(intent, intent.outcome))
    fenced = {
        name
        for name in intent.pools
        if pools is None or (name in pools and any(fence.intent == intent.id for fence in pools[name].fences))
    }
    tasks = (*_unproven(intent), *_fences(intent, fenced), *_bound_jobs(intent))
    return (*(tasks or (NOTHING,)), *_way_back(intent))


def _broken_off(intent: Intent, outcome: Outcome) -> Iterator[str]:
    if outcome is Outcome.ROLLED_BACK:
        yield "The switch was rolled back, and the gates were restored."
    else:
        yield "The switch was abandoned, so the gates may be inconsistent. Check them with `arc-monitor status`."
        unfinished = (step_label(step.name) for step in intent.steps if step.name not in intent.finished)
        yield from (f"Step not completed: {prose(name)}." for name in unfinished)
    if intent.note:
        yield prose(intent.note)


def _unproven(intent: Intent) -> Iterator[str]:
    """Return where no job was seen to start, and how to check it."""
    proofs = {step.name: step.members for step in intent.steps if step.action is StepAction.VERIFY}
    missed = [name for record in intent.records if not record.proven for name in proofs.get(record.step, ())]
    if missed:
        look = f"`arc-monitor explain {code(missed[0])}`"
        yield f"No job was seen starting on {names(missed)} before the timeout. Check that jobs are running: {look}."


def _fences(intent: Intent, fenced: Collection[str]) -> Iterator[str]:
    """Return how long the source stays closed to the pools that are still ``fenced``, and how to open it."""
    if intent.kind not in _FENCING or not fenced:
        return
    if _moved(intent):
        back = f"`arc-monitor switchover --back {code(intent.id)}`"
        if HOSTED in intent.target:
            yield f"In auto mode, jobs move back once a cluster can run them. In other modes, run {back}."
            return
        yield f"Jobs stay in {names(intent.target)} for now. After {names(intent.source)} has recovered, run {back}."
        return
    for member in _fenced(intent, fenced):
        resume = f"`arc-monitor resume {code(member)}`"
        if intent.until is None:
            yield f"{prose(member)} stays disabled until you resume it: {resume}."
        else:
            yield f"{prose(member)} reopens at {date(intent.until)}. To reopen it sooner: {resume}."


def _moved(intent: Intent) -> bool:
    """Return whether the switch opened a target that did not serve before; a failback closes it again."""
    before = {cluster for state in intent.states for cluster in state.active}
    return bool(intent.source) and not {*intent.target} <= before


def _fenced(intent: Intent, pools: Collection[str]) -> tuple[str, ...]:
    """Return one member for each fenced gate and cluster; members that share both are resumed together."""
    found: dict[tuple[str, str], str] = {}
    for step in intent.steps:
        for member in step.members:
            pool, cluster = MemberName.parse(member)
            if step.action is StepAction.SHUT and cluster in intent.source and pool in pools:
                found.setdefault((step.name, cluster), member)
    return tuple(found.values())


def _bound_jobs(intent: Intent) -> Iterator[str]:
    """Return what happens to jobs that GitHub has bound to the source. Only a source that served has any."""
    behind = intent.stranded
    freed = (
        behind is not None and not behind.standing and not behind.unlisted and bool(behind.jobs or not behind.unknown)
    )
    if intent.kind not in _FENCING or freed:
        return
    for cluster in intent.source:
        if intent.states and not any(cluster in (*state.open, *state.shed) for state in intent.states):
            continue
        listed = f"`arc-monitor stranded {code(cluster)}`"
        jobs = [job for job in behind.standing if job.member.endswith(f"@{cluster}")] if behind else []
        lost = sum(job.lost for job in jobs)
        stuck = len(jobs) - lost
        if behind and len(intent.source) == 1:
            stuck += behind.unlisted
        if stuck or lost:
            stranded = f"{count(stuck, 'job is', 'jobs are')} stranded in {prose(cluster)}. " if stuck else ""
            were_lost = f"{count(lost, 'job was', 'jobs were')} lost in {prose(cluster)}. " if lost else ""
            yield f"{stranded}{were_lost}For re-run commands, see {listed}."
        elif intent.kind is SwitchKind.DRAIN:
            yield f"Jobs already assigned to {prose(cluster)} continue there. To check for stranded jobs: {listed}."
        else:
            yield (f"Jobs already assigned to {prose(cluster)} may be stuck. To list and re-run them: {listed}.")


def _way_back(intent: Intent) -> Iterator[str]:
    if intent.kind is SwitchKind.SWITCHOVER and _moved(intent):
        yield f"To switch back: `arc-monitor switchover --back {code(intent.id)}`."


_ENDS = {
    Outcome.DONE: "It completed in {took}.",
    Outcome.INCOMPLETE: "It ended after {took}, but no job was seen starting on the target.",
    Outcome.ROLLED_BACK: "It was rolled back after {took}, and the gates were restored.",
    Outcome.ABANDONED: "It was **abandoned** after {took}, so the gates may be inconsistent.",
}


def summary(intent: Intent, course: RecordedTimeline | None = None) -> str:
    """Return one short paragraph in Markdown."""
    return " ".join((*_cause(intent, course), _move(intent), _end(intent), *_waits(intent, course)))


def began(course: RecordedTimeline | None) -> float | None:
    """Return when the fault began that caused the switch; None if it was not recorded."""
    return course.finding.since if course and course.finding else None


def _cause(intent: Intent, course: RecordedTimeline | None) -> Iterator[str]:
    since = began(course)
    if intent.automatic and since is not None and not intent.kind.routine:
        yield f"{_names(intent.pools)} jobs stopped starting in {_names(intent.source)} at {clock(since)}."


def _move(intent: Intent) -> str:
    who = "arc-monitor" if intent.automatic else prose(intent.by)
    pools, source, target = map(_names, (intent.pools, intent.source, intent.target))
    at = f"at {date(intent.created_at)}"
    if intent.kind is SwitchKind.DRILL:
        return f"{who} started a drill of standby {target} for {pools} {at}."
    if intent.kind.routine and not source:
        return f"{who} started opening {target} as extra capacity for {pools} {at}."
    if not target:
        return f"{who} started closing {source} for {pools} {at}."
    return f"{who} started moving {pools} {f'from {source} ' if source else ''}to {target} {at}."


def _end(intent: Intent) -> str:
    if intent.outcome is None or intent.finished_at is None:
        return "The switch is still in progress."
    took = intent.finished_at - intent.created_at
    return _ENDS[intent.outcome].format(took=duration(took) if took >= 1 else "less than a second")


def _waits(intent: Intent, course: RecordedTimeline | None) -> Iterator[str]:
    """Return how long new jobs waited: for the target, or at the source until they were re-run."""
    since, started = began(course), first_start(intent, course)
    behind = intent.stranded
    left = sum(not job.lost for job in behind.standing) + behind.unlisted if behind else 0
    still_stranded = f" {count(left, 'job is', 'jobs are')} still stranded." if left else ""
    stuck = [(job.freed_at or behind.at) - job.since for job in behind.jobs if not job.begun] if behind else []
    if intent.automatic and since is not None and started is not None and started > since:
        first = f"The first job started in {_names(intent.target)} at {clock(started)}."
        longest = max(started - since, *stuck, 0.0)
        more = "over " if left and longest > started - since else ""
        yield f"**Longest queue time: {more}{duration(longest)}.** {first}{still_stranded}"
    elif stuck:
        yield f"**Longest queue time: {'over ' if left else ''}{duration(max(stuck))}** ({_names(intent.source)})."
    elif still_stranded:
        yield still_stranded.strip()


def first_start(intent: Intent, course: RecordedTimeline | None = None) -> float | None:
    """Return when the first job started in the target: from the recording, else from the switch's own proof."""
    wanted = {member_name(pool, cluster) for pool in intent.pools for cluster in intent.target}
    recorded = [at for at, member in (course.starts if course else ()) if member in wanted and at > intent.created_at]
    proofs = {step.name for step in intent.steps if step.action is StepAction.VERIFY and wanted & {*step.members}}
    noted = [record.at for record in intent.records if record.proven and record.step in proofs]
    return min(recorded or noted, default=None)


def _names(names: tuple[str, ...]) -> str:
    shown = [prose(name) for name in names[:3]]
    return listed([*shown, f"{len(names) - 3} more"] if len(names) > 3 else shown)


LEFT = "## Next steps"
"""The first section, so that it is on the first screen together with the summary."""


def stranded(intent: Intent) -> str:
    """Return the section about stranded jobs; empty for a switch that can't have left any."""
    if intent.stranded is not None:
        lines = _found(intent.stranded)
    elif strands(intent):
        lines = _not_searched(intent)
    else:
        return ""
    return "\n".join(["## Stranded jobs", "", *lines])


def _not_searched(intent: Intent) -> Iterator[str]:
    yield "No data: the daemon hasn't checked yet, or GitHub didn't respond. To check now:"
    yield ""
    yield from (f"- `arc-monitor stranded {code(member)}`" for member in sorted(shut_members(intent)))


def _found(behind: LeftBehind) -> Iterator[str]:
    if behind.jobs:
        yield f"Jobs assigned to a scale set that won't run them, as of {date(behind.at)}:"
        yield from (
            "",
            "| Repository | Run | Job | Assigned to | Queued since | Still stranded |",
            "|---|---|---|---|---|---|",
        )
        for job in behind.jobs:
            still = "yes" if job.freed_at is None else f"no (as of {clock(job.freed_at)})"
            names = " | ".join((prose(job.repository), str(job.run_id), link(job.name, job.url), prose(job.member)))
            yield f"| {names} | {clock(job.since)} | {still} |"
    else:
        yield f"None found as of {date(behind.at)}."
    if behind.more:
        yield from ("", f"{behind.more} more not shown.")
    if behind.standing:
        places = dict.fromkeys(job.member for job in behind.standing)
        yield from ("", "To get the commands that re-run them:", "")
        yield from (f"- `arc-monitor stranded {code(quoted(member))}`" for member in places)
    if behind.unknown:
        yield from ("", "The list may be incomplete:", "", *(f"- {prose(line)}" for line in behind.unknown))


def incident(
    intent: Intent,
    history: Sequence[HistoryEntry] = (),
    course: RecordedTimeline | None = None,
    pools: Mapping[str, PoolState] | None = None,
    later: Sequence[Intent] = (),
) -> str:
    """Return the report of one switch as Markdown.

    Args:
        intent: the switch, ended or running.
        history: any history entries; those of this switch, or of its pools during it, are used.
        course: timeline from the flight recording; None if nothing was recorded.
        pools: current desired state, which shows what is still in force; None if it is not known.
        later: switches that began after it, oldest first, which show whether its pools have returned.
    """
    outcome = "in progress" if intent.outcome is None else outcome_name(intent.outcome)
    parts = [
        f"# {kind_name(intent.kind).capitalize()} for {names(intent.pools)}: {outcome}",
        summary(intent, course),
        "\n".join(f"- {clock(at)}, {prose(pool)}: {prose(text)}" for at, pool, text in (course.jobs if course else ())),
        f"{LEFT}\n\n" + "\n".join(f"- {line}" for line in left(intent, pools)),
        "## Reason\n\n" + prose(intent.reason or "No reason was given.") + "\n\n" + _evidence(intent, course),
        "## Timeline (UTC)\n\n" + _timeline(intent, history, later, began(course)),
        "## Steps and API calls\n\n" + _steps(intent),
        "## Gates before the switch\n\n" + _before(intent),
        stranded(intent),
        "## Details\n\n" + _facts(intent, outcome),
    ]
    return "\n\n".join(filter(None, parts)) + "\n"


_COURSES = {
    Course.MAKE_BEFORE_BREAK: "open the target, then close the source",
    Course.FENCE_FIRST: "close the source, then open the target",
    Course.SHUT_ONLY: "close only",
    Course.OPEN_ONLY: "open only",
    Course.VISIT: "open, wait for a job, then close",
}


def _facts(intent: Intent, outcome: str) -> str:
    took = "in progress" if intent.finished_at is None else duration(intent.finished_at - intent.created_at)
    by = f"{prose(intent.by)} ({('automatic' if intent.automatic else 'manual')})"
    rows = [
        ("Switch", f"`{code(intent.id)}`"),
        ("Pools", names(intent.pools)),
        _route(intent),
        ("Trigger", f"`{code(intent.code)}`"),
        ("Started by", by),
        ("Order", _COURSES[intent.course]),
        ("Started", date(intent.created_at)),
        ("Duration", took),
        ("Outcome", outcome),
    ]
    if intent.course is not Course.VISIT:
        for label, action in (("Closes", StepAction.SHUT), ("Opens", StepAction.OPEN)):
            members = [name for step in intent.steps if step.action is action for name in step.members]
            rows += [(label, names(members))] if members else []
    if intent.overrides:
        rows.append(("Overridden", " ".join(prose(full_stop(block)) for block in intent.overrides)))
    if intent.undoes:
        rows.append(("Undoes", f"`{code(intent.undoes)}`"))
    return "| | |\n|---|---|\n" + "\n".join(f"| {name} | {value} |" for name, value in rows)


def _route(intent: Intent) -> tuple[str, str]:
    """Return label and clusters for the kind of switch: a drain has no target, a drill no source."""
    if intent.source and intent.target:
        return "Route", f"{names(intent.source)} to {names(intent.target)}"
    if intent.source:
        return "From", names(intent.source)
    return "Standby tested" if intent.kind is SwitchKind.DRILL else "To", names(intent.target)


def _evidence(intent: Intent, course: RecordedTimeline | None) -> str:
    """Return the evidence of the finding at the time when the switch began."""
    if course is None or course.finding is None:
        return "No recorded evidence."
    finding = course.finding
    rows = [f"| {clock(item.at)} | {item.path} | {prose(item.text)} |" for item in finding.evidence]
    table = "| Time | Source | Observation |\n|---|---|---|\n" + "\n".join(rows)
    known = "" if finding.sentence in intent.reason else f"{prose(finding.sentence)}\n\n"
    return f"{known}{table}\n\nThe finding clears when {prose(full_stop(finding.would_change))}"


def _timeline(intent: Intent, history: Sequence[HistoryEntry], later: Sequence[Intent], since: float | None) -> str:
    """Return the stages of the outage, with what operators did meanwhile."""
    around = incident_around(intent, history) if intent.kind is SwitchKind.FAILOVER else ""
    found = [*of_incident(around, history), *of_switch(intent, later, history)]
    if since is not None:
        found = [one for one in found if one.stage is not Stage.ONSET]
        found.append(Milestone(since, Stage.ONSET, f"{listed(intent.source)} last seen healthy"))
    lines = [(one.at, one.stage.value, remarked(one.text)) for one in ordered(found)]
    lines += [(at, "", event) for at, event in _events(intent, _of(intent, history))]
    start = min(at for at, _, _ in lines)
    rows = [
        f"| {clock(at)} | +{duration(at - start)} | {stage} | {event} |"
        for at, stage, event in sorted(lines, key=itemgetter(0))
    ]
    return "| Time | Elapsed | Stage | Event |\n|---|---|---|---|\n" + "\n".join(rows)


def _events(intent: Intent, history: Sequence[HistoryEntry]) -> list[tuple[float, str]]:
    """Return history entries, with pools if the switch has several; equal entries of different pools are merged."""
    pools: dict[tuple[float, str], list[str]] = {}
    for entry in history:
        event = f"{prose(event_name(entry.what))}{_by(entry)}. {prose(entry.sentence)}"
        pools.setdefault((entry.at, event), []).extend(() if entry.intent else entry.pools)
    several = len(intent.pools) > 1
    return [(at, f"{names(owners)}: {event}" if several and owners else event) for (at, event), owners in pools.items()]


def _steps(intent: Intent) -> str:
    if not intent.steps:
        return "No steps were needed."
    return "\n".join(_step(intent, number) for number in range(len(intent.steps)))


def _step(intent: Intent, number: int) -> str:
    step = intent.steps[number]
    records: list[StepRecord] = [record for record in intent.records if record.step == step.name]
    state = f"done at {clock(records[-1].at)}" if records else "not done"
    members = "" if step.action is StepAction.VERIFY else f" ({names(step.members)})"
    lines = [f"{number + 1}. **{prose(step_label(step.name))}**{members}: {state}"]
    for record in records:
        lines += [f"   - {prose(record.text)}"] if record.text else []
        lines += [f"   - `{code(call)}`" for call in record.calls]
    lines += [f"   - Canary run: <{run}>"] if (run := intent.canary_run(step)) else []
    return "\n".join(lines)


def _before(intent: Intent) -> str:
    if not intent.before:
        return "No gate state was recorded."
    rows = [
        (prose(str(image.gate)), str(image.group_id or ""), prose(image.setting), date(image.at))
        for image in intent.before
    ]
    head = "| Gate | Group ID | Setting | Read at |\n|---|---|---|---|\n"
    return head + "\n".join(f"| {' | '.join(row)} |" for row in rows)


def _of(intent: Intent, history: Sequence[HistoryEntry]) -> list[HistoryEntry]:
    """Return the actions of operators and arc-monitor during a switch, without verdicts and decisions."""
    end = float("inf") if intent.finished_at is None else intent.finished_at
    return [
        entry
        for entry in history
        if entry.intent == intent.id
        or (
            not (entry.intent or entry.incident or entry.what.startswith("decided ") or is_verdict(entry))
            and {*entry.pools} & {*intent.pools}
            and intent.created_at <= entry.at <= end
        )
    ]


def _by(entry: HistoryEntry) -> str:
    return f" (by {prose(entry.by)})" if entry.by else ""
