"""Titles, messages, commands and reports say what the incident's record says, and their numbers are true."""

import math
import re
from collections.abc import Iterator, Sequence

from support.truth import faults
from support.truth.case import LAG, LATE, SEVERAL, Case
from support.truth.counts import most_lost, most_stranded
from support.truth.happened import ActualEvents
from support.truth.said import (
    ALERTMANAGER,
    EXPLAIN,
    PAGERDUTY,
    REPORT,
    SLACK,
    STATUS,
    Reported,
    Screen,
    Statement,
)

from monitor.records.schema import IncidentDoc

_COUNT = re.compile(r"\b(\d[\d,]*)(?: of \d[\d,]*)? (?:[\w-]+ )?jobs? (is |are |was |were )?(queued|stranded|lost)\b")
_QUOTED = re.compile(r"(\bReason\b\s*|\| \d\d:\d\d:\d\dZ \|).*")
"""The reason for a switch, and a row of a timeline, quote what was recorded at that time."""

_STARTING = 30.0
"""Seconds before its start in which a job already has a runner."""

_BLAMES_GITHUB = re.compile(r"GitHub is (having problems|degraded|down)")


def false_titles(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the titles that don't fit their incident or the headline's level."""
    for at, incident in said.incidents_shown():
        title, impact = incident.title, incident.impact
        if not _names(title, incident.pools) or (incident.clusters and not _names(title, happened.clusters)):
            yield Case("title names no pool or cluster", at, title)
        figures = {"queued": impact.queued, "stranded": impact.stranded, "lost": impact.jobs_lost}
        if any(jobs != figures[state] for jobs, _, state in _counts(title)):
            yield Case("title has another count", at, f"{title}; {impact.queued} are queued")
    for one in said.statements:
        ongoing = any(incident.state == "ongoing" for incident in one.overview.incidents)
        if one.all_healthy and (ongoing or one.headline.level != "ok"):
            yield Case("healthy title", one.at, f"{one.headline.title} with the level {one.headline.level}")


def false_texts(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the texts of all channels that count too many jobs, or that blame GitHub wrongly."""
    headlines = (("headline", one.at, f"{one.headline.title}\n{one.headline.sentence}") for one in said.samples())
    messages = ((message.channel, message.at, message.text) for message in said.messages)
    screens = ((screen.command, screen.at, screen.text) for screen in said.screens)
    for channel, at, text in (*headlines, *messages, *screens):
        for jobs, present, state in _counts(text):
            if jobs > (most := _most(state, happened, at - LAG if present else -math.inf, at)):
                yield Case(f"too high in {channel}: {state}", at, f"{jobs} for {most}; {text.splitlines()[0][:100]}")
        if _BLAMES_GITHUB.search(text) and not happened.faults_in(-math.inf, at, faults.AT_GITHUB):
            yield Case(f"GitHub is blamed in {channel}", at, text.splitlines()[0])


def _most(state: str, happened: ActualEvents, since: float, until: float) -> int:
    if state == "lost":
        return most_lost(happened, -math.inf, until, any_failure=bool(happened.faults_in(0, until, {"jobs_failing"})))
    if state == "stranded":
        return most_stranded(happened, since, until)
    # A text may say that GitHub lists jobs which it will never assign. The figures leave them out.
    ghosts = sum(fault.arguments.get("count", 1) for fault in happened.faults_in(since, until, {"ghost_jobs"}))
    return happened.queue().most(since, until) + ghosts


def incomplete_pages(said: Reported, _: ActualEvents) -> Iterator[Case]:
    """Yield the urgent incidents of which a channel gets no urgent message with the title and the cause."""
    versions: dict[str, list[tuple[float, IncidentDoc]]] = {}
    for at, incident in said.incidents_shown():
        versions.setdefault(incident.id, []).append((at, incident))
    for shown in versions.values():
        paging = [
            (at, incident) for at, incident in shown if (incident.severity, incident.state) == ("page", "ongoing")
        ]
        # Alertmanager waits before it delivers, so it may never send a short one.
        if not paging or paging[-1][0] - paging[0][0] < LAG:
            continue
        began, first = paging[0]
        # An alert can page before its incident has become urgent.
        early = [incident for at, incident in shown if at <= began + LAG]
        for channel in (SLACK, PAGERDUTY, ALERTMANAGER):
            urgent = (message for message in said.messages if message.channel == channel and message.urgent)
            texts = [message.text for message in urgent if shown[0][0] - LAG <= message.at <= began + LAG]
            if not any(_tells(text, incident) for text in texts for incident in early):
                yield Case(f"incident not told to {channel}", began, f"{first.title}; {first.code}; sent {texts}"[:400])


def _tells(text: str, incident: IncidentDoc) -> bool:
    """Return whether a text has an incident's title, and its cause in short or in full."""
    text = _flat(text)
    return incident.title in text and (incident.cause_title in text or _flat(incident.cause)[:40] in text)


def false_screens(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the outputs of ``status`` and ``explain``, and the reports, that differ from the page."""
    incidents = {incident.id: incident for incident in said.incidents}
    for screen in said.screens:
        if screen.command in {STATUS, EXPLAIN}:
            yield from _false_screen(screen, said.statements[screen.statement], happened)
        elif screen.command == REPORT and screen.subject in incidents:
            incident = incidents[screen.subject]
            if not _tells(screen.text, incident) or incident.impact.sentence not in _flat(screen.text):
                yield Case("report differs from the page", screen.at, f"{incident.title}; {screen.text[:100]}")


def _false_screen(screen: Screen, one: Statement, happened: ActualEvents) -> Iterator[Case]:
    return _false_status(screen, one) if screen.command == STATUS else _false_explanation(screen, one, happened)


def _false_status(screen: Screen, one: Statement) -> Iterator[Case]:
    text = _flat(screen.text)
    if one.headline.title not in text or not all(_tells(text, incident) for incident in one.overview.incidents):
        yield Case("status differs from the page", screen.at, f"{one.headline.title}; {text[:100]}")


def _false_explanation(screen: Screen, one: Statement, happened: ActualEvents) -> Iterator[Case]:
    row = next(row for row in one.overview.pools if row.name == screen.subject)
    first_line = screen.text.splitlines()[0]
    # A pool at its own limit has no fault. It is enough that the text calls it full.
    late_jobs = (job for job in happened.waiting(screen.at, LATE + LAG) if job.left_queue_at > screen.at + _STARTING)
    late = row.state != "full" and sum(job.pool == row.name for job in late_jobs) >= SEVERAL
    if screen.healthy and (row.state in {"stalled", "down"} or late):
        yield Case("explain finds no problem", screen.at, f"{row.name} is {row.state}; {first_line}")
    if row.state != "unknown" and row.state not in first_line:
        yield Case("explain has another state", screen.at, f"{row.name} is {row.state}; {first_line}")


def _counts(text: str) -> Iterator[tuple[int, bool, str]]:
    """Yield each number of jobs in a text, whether it is said of the present, and the state of these jobs."""
    quoted = [match.span() for match in _QUOTED.finditer(text)]
    for match in _COUNT.finditer(text):
        jobs, verb, state = match.groups()
        present = verb in {"is ", "are "} and not any(start <= match.start() < end for start, end in quoted)
        yield int(jobs.replace(",", "")), present, state


def _names(text: str, names: Sequence[str]) -> bool:
    return any(name in text for name in names)


def _flat(text: str) -> str:
    """Return a text without its line breaks, and without the escapes of Markdown."""
    return " ".join(text.replace("\\", "").split())
