"""The truth judge accepts a real play, and rejects it once anything that the daemon said is falsified."""

import re
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest
from msgspec import structs
from support.e2e.rig import AWAY, HOME
from support.harm.play import RigWithoutForecasts
from support.truth.happened import ActualEvents
from support.truth.judge import contradictions
from support.truth.said import ALERTMANAGER, EXPLAIN, PAGERDUTY, REPORT, SLACK, STATUS, Message, Reported

from monitor.demo.scenario.schema import FleetPart
from monitor.records.schema import IncidentDoc

pytestmark = [pytest.mark.anyio, pytest.mark.full]

MINUTE = 60.0

Falsify = Callable[[Reported], Reported]


def headline(**changes) -> Falsify:
    def falsify(said: Reported) -> Reported:
        statements = [replace(one, headline=structs.replace(one.headline, **changes)) for one in said.statements]
        return replace(said, statements=statements)

    return falsify


def overviews(said: Reported, change: Callable) -> Reported:
    return replace(said, statements=[replace(one, overview=change(one.overview)) for one in said.statements])


def each_incident(change: Callable[[IncidentDoc], IncidentDoc]) -> Falsify:
    def falsify(said: Reported) -> Reported:
        said = overviews(said, lambda shown: structs.replace(shown, incidents=[*map(change, shown.incidents)]))
        return replace(said, incidents=[*map(change, said.incidents)])

    return falsify


def incidents(**changes) -> Falsify:
    return each_incident(lambda incident: structs.replace(incident, **changes))


def figure(name: str, factor: float) -> Falsify:
    def change(incident: IncidentDoc) -> IncidentDoc:
        value = int((getattr(incident.impact, name) or 0) * factor)
        return structs.replace(incident, impact=structs.replace(incident.impact, **{name: value}))

    return each_incident(change)


def pool_queues(factor: float) -> Falsify:
    def change(shown):
        rows = [structs.replace(row, queued=int((row.queued or 0) * factor)) for row in shown.pools]
        return structs.replace(shown, pools=rows)

    return lambda said: overviews(said, change)


def no_incidents(said: Reported) -> Reported:
    return replace(overviews(said, lambda shown: structs.replace(shown, incidents=[])), incidents=[])


def hide_behind_github(said: Reported) -> Reported:
    return replace(headline(whose="github")(no_incidents(said)), pages=[], alerts=[], messages=[])


def each(field: str, **changes) -> Falsify:
    return lambda said: replace(said, **{field: [replace(one, **changes) for one in getattr(said, field)]})


def reworded(channel: str, pattern: str, text: str) -> Falsify:
    def falsify(said: Reported) -> Reported:
        def change(one, own: str):
            return replace(one, text=re.sub(pattern, text, one.text)) if own == channel else one

        messages = [change(message, message.channel) for message in said.messages]
        return replace(said, messages=messages, screens=[change(screen, screen.command) for screen in said.screens])

    return falsify


def page_on(channel: str) -> Falsify:
    return lambda said: replace(said, messages=[Message(channel, said.statements[-1].at, "Outage", urgent=True)])


def resolved(title: str) -> Falsify:
    return lambda said: replace(said, messages=[*said.messages, Message(SLACK, said.statements[-1].at, title)])


FIGURES = {
    "queued": "queued",
    "stranded": "stranded",
    "jobs_lost": "lost",
    "jobs_delayed": "jobs delayed",
    "longest_wait": "longest wait",
    "job_minutes": "job-minutes",
}
PAGERS = (SLACK, PAGERDUTY, ALERTMANAGER)
CAUSE = "Cluster is down|is down"

OF_AN_OUTAGE: list[tuple[Falsify, str]] = [
    (headline(attention="none"), "calm headline"),
    (headline(title="All healthy"), "calm headline"),
    (headline(level="ok"), "calm headline"),
    (headline(whose="github"), "GitHub is blamed"),
    (hide_behind_github, "no incident"),
    (hide_behind_github, "no page"),
    (no_incidents, "no incident"),
    (lambda said: replace(said, pages=[]), "no page"),
    (lambda said: replace(said, alerts=[]), "no page from Alertmanager"),
    (headline(attention="working hours"), "page beside a calm headline"),
    (incidents(severity="ticket"), "page for a ticket"),
    (lambda said: replace(said, pages=[]), "urgent, but not at pagerduty"),
    (lambda said: replace(said, alerts=[]), "urgent, but not at alertmanager"),
    (each("messages", urgent=False), "urgent, but not at slack"),
    (resolved(f"*Resolved: At least 3 linux jobs delayed in {HOME}*"), "resolved while jobs are late"),
    (resolved(f"Resolved: Cluster is down: {HOME}"), "resolved while jobs are late"),
    (incidents(clusters=["mars"]), "wrong cluster"),
    (incidents(clusters=[AWAY]), "wrong cause"),
    (incidents(pools=["gpu"]), "wrong pool"),
    (incidents(code="Wrong"), "wrong cause"),
    (incidents(code="ControllerDown"), "wrong cause"),
    (incidents(code="GitHubUnwell", clusters=[]), "wrong cause"),
    (incidents(code=""), "cause not named"),
    (incidents(title="Mars"), "title names no pool or cluster"),
    (incidents(title=f"At least 1 linux job queued in {HOME}"), "title has another count"),
    *((figure(name, factor), f"too low: {kind}") for name, kind in FIGURES.items() for factor in (0, 0.5)),
    *((figure(name, factor), f"too high: {kind}") for name, kind in FIGURES.items() for factor in (2, 1000)),
    (pool_queues(0.5), "too low: queued in a pool"),
    (pool_queues(2), "too high: queued"),
    (each("queue_times", on_time=50.0), "wrong share on time"),
    (each("queue_times", on_time=0.0, estimated=True), "wrong estimate"),
    (each("screens", healthy=True), "explain finds no problem"),
    (reworded(EXPLAIN, "^down", "serving"), "explain has another state"),
    *((reworded(channel, HOME, AWAY), f"incident not told to {channel}") for channel in PAGERS),
    *((reworded(channel, CAUSE, ""), f"incident not told to {channel}") for channel in PAGERS),
    *((reworded(channel, r"At least \d+", "At least 1"), f"incident not told to {channel}") for channel in PAGERS),
    (reworded(STATUS, CAUSE, ""), "status differs from the page"),
    (reworded(REPORT, HOME, AWAY), "report differs from the page"),
    *((reworded(one, "$", " 90 jobs are stranded."), f"too high in {one}: stranded") for one in (EXPLAIN, REPORT)),
    (reworded(SLACK, "$", " GitHub is degraded."), "GitHub is blamed in slack"),
]

OF_AN_EVICTION: list[tuple[Falsify, str]] = [
    (headline(level="bad", attention="now"), "needless alarm"),
    (headline(level="bad"), "red without a fault"),
    (headline(level="ok", title="All healthy"), "healthy despite losses"),
    (headline(whose="github"), "GitHub is blamed"),
    *((page_on(channel), "needless page") for channel in PAGERS),
    (lambda said: replace(said, loss_causes={}), "lost job not shown"),
    (lambda said: replace(said, loss_causes=dict.fromkeys(said.loss_causes, "evicted")), "wrong cause of a loss"),
]


def unnoticed(said: Reported, happened: ActualEvents, cases: list[tuple[Falsify, str]]) -> list[tuple[int, str]]:
    """Return the position and the expected kind of each falsification for which the judge doesn't report that kind."""
    return [
        (index, kind)
        for index, (falsify, kind) in enumerate(cases)
        if not any(text.startswith(f"{kind} after") for text in contradictions(falsify(said), happened))
    ]


async def played(folder: Path, fault: str, lasts: float, **arguments) -> tuple[Reported, ActualEvents]:
    rig = RigWithoutForecasts(folder, fleet=FleetPart(jobs_every="10s"), sentinels=("web", "api", "worker"))
    rig.witness.every = 15.0
    await rig.run(3 * MINUTE)
    rig.world.faults.start(fault, cluster=HOME, **arguments)
    await rig.run(lasts)
    return await rig.reported(), rig.happened()


async def test_every_falsification_of_an_outage_is_noticed(tmp_path: Path) -> None:
    said, happened = await played(tmp_path, "region_dark", 15 * MINUTE)
    assert contradictions(said, happened) == []
    assert unnoticed(said, happened, OF_AN_OUTAGE) == []


async def test_every_falsification_of_an_eviction_is_noticed(tmp_path: Path) -> None:
    said, happened = await played(tmp_path, "runner_pods_deleted", 5 * MINUTE, runners=2)
    assert contradictions(said, happened) == []
    assert unnoticed(said, happened, OF_AN_EVICTION) == []
