"""All channels have the same urgency, and none calls a problem resolved while its jobs are late."""

import re
from collections.abc import Iterator

from support.truth.case import LAG, Case, lasting
from support.truth.happened import ActualEvents
from support.truth.pages import JUST_NOW, daemon_cant_work
from support.truth.said import ALERTMANAGER, PAGERDUTY, SLACK, Reported, Statement

STILL_LATE = 300.0
"""Seconds in the queue from which a job contradicts "Resolved"."""

_RESOLVED = re.compile(r"Resolved: (.*)")


def different_urgencies(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the pages that the status page calls not urgent, and the urgent headlines for which a channel is quiet."""
    for message in (message for message in said.messages if message.urgent):
        shown = [one for one in said.statements if message.at - JUST_NOW <= one.at <= message.at + JUST_NOW]
        detail = f"{message.channel}: {message.text.splitlines()[0]}"
        if shown and all(one.headline.attention != "now" for one in shown):
            yield Case("page beside a calm headline", message.at, detail)
        about = [incident for one in shown for incident in one.overview.incidents if incident.title in message.text]
        # The daemon's own troubles page by themselves, and mention the jobs that are known to wait.
        own_trouble = daemon_cant_work(message.at, happened)
        if about and all(incident.severity != "page" for incident in about) and not own_trouble:
            yield Case("page for a ticket", message.at, detail)
    yield from lasting((one.at, _quiet_channels(one, said)) for one in said.samples())


def _quiet_channels(one: Statement, said: Reported) -> Iterator[Case]:
    if one.headline.attention != "now":
        return
    for channel, pages in ((PAGERDUTY, said.pages), (ALERTMANAGER, said.alerts)):
        if not any(page.opened_at <= one.at < page.resolved_at for page in pages):
            yield Case(f"urgent, but not at {channel}", one.at, one.headline.title)
    if not any(message.urgent and message.channel == SLACK and message.at <= one.at for message in said.messages):
        yield Case(f"urgent, but not at {SLACK}", one.at, one.headline.title)


def false_resolutions(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield each "Resolved" for a pool or cluster in which a job is late, and does not start soon after."""
    for message in said.messages:
        for title in _RESOLVED.findall(message.text):
            names = set(re.findall(r"[\w-]+", title))
            pools, clusters = names & happened.pools, names & {*happened.clusters}
            late = [
                job
                for job in happened.waiting(message.at, STILL_LATE)
                if job.left_queue_at > message.at + LAG
                if job.pool in pools or (not pools and job.cluster in clusters)
                if not clusters or job.cluster in {"", *clusters}
            ]
            if late:
                yield Case("resolved while jobs are late", message.at, f"{len(late)} jobs; {title}")
