"""Collect what a daemon reports in simulated time: the page, the commands' output, and all notifications."""

import io
import json
import math
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from rich.console import Console
from support.truth.alertmanager import Alertmanager
from support.truth.said import (
    EXPLAIN,
    PAGERDUTY,
    REPORT,
    SLACK,
    STATUS,
    Message,
    Page,
    QueueTimes,
    Reported,
    Screen,
    Statement,
)

from monitor.model.job_log import JobFilter
from monitor.model.ports import Store
from monitor.model.records import NO_SAMPLE
from monitor.model.status import Status
from monitor.records.job_log.reader import JobLog
from monitor.records.views.overview import incident_doc, overview
from monitor.reports import outage, report
from monitor.status.build import document
from monitor.status.headline import headline
from monitor.terminal import status as terminal
from monitor.terminal.explain.text import answer, text

RECEIVERS = "http://127.0.0.1:1"
"""The address of Slack, PagerDuty and Alertmanager. Requests to it are passed to ``Witness.receive`` in the process."""

_SOONEST, _LATEST = 45.0, 600.0
"""Seconds between two renderings of the commands' output if the state has changed, and if it has not."""

_SLACK_URGENT = ":rotating_light:"


def receivers(folder: Path) -> Mapping[str, object]:
    """Return the sections of a configuration in this folder that sends everything to ``RECEIVERS``."""
    (folder / "pagerduty-key").write_text("planted0key")
    (folder / "slack-url").write_text(f"{RECEIVERS}/slack")
    return {
        "notify": {"pagerduty": {"key_file": "pagerduty-key", "url": RECEIVERS}, "slack": {"url_file": "slack-url"}},
        "alertmanager": {"urls": [RECEIVERS]},
    }


class Witness:
    """Follows the cycles of a daemon, and stands in for its receivers.

    Attributes:
        every: the least seconds between two statements that are kept, for plays of days.
        renders: whether ``status`` and ``explain`` are read too.
    """

    def __init__(self, now: Callable[[], float]) -> None:
        self.every = 0.0
        self.renders = True
        self.pages: list[Page] = []
        self._now = now
        self._statements: list[Statement] = []
        self._screens: list[Screen] = []
        self._messages: list[Message] = []
        self._alertmanager = Alertmanager()
        self._open: dict[str, Page] = {}
        self._rendered: tuple[float, object] = (-math.inf, None)
        self._last: Status | None = None

    def see(self, status: Status) -> None:
        """Take one cycle, after its notifications were sent."""
        self._last = status
        self._alertmanager.deliver(self._now())
        if self._statements and status.at - self._statements[-1].at < self.every:
            return
        statement = Statement(status.at, headline(status), overview(status))
        self._statements.append(statement)
        state = _state(statement)
        rendered_at, rendered_state = self._rendered
        if self.renders and status.at - rendered_at >= (_LATEST if state == rendered_state else _SOONEST):
            self._rendered = status.at, state
            self._screens += [replace(screen, statement=len(self._statements) - 1) for screen in _commands(status)]

    async def receive(self, scope: Any, receive: Any, send: Any) -> None:
        """Answer a request to one of the receivers, as an ASGI application."""
        body = json.loads((await receive())["body"] or "{}")
        if scope["path"] == "/slack":
            self._messages.append(Message(SLACK, self._now(), body["text"], urgent=_SLACK_URGENT in body["text"]))
        elif scope["path"] == "/api/v2/alerts":
            self._alertmanager.take(body, self._now())
        elif scope["path"] == "/v2/enqueue":  # other requests are those of `check`, and notify nobody
            self._take_event(body)
        await send({"type": "http.response.start", "status": 200, "headers": []})
        await send({"type": "http.response.body", "body": b"{}"})

    def _take_event(self, event: Mapping[str, Any]) -> None:
        """Take an event of PagerDuty's API. Another trigger for an open incident notifies nobody."""
        key = event["dedup_key"]
        if event["event_action"] == "resolve" and key in self._open:
            self._open.pop(key).resolved_at = self._now()
        elif event["event_action"] == "trigger" and key not in self._open:
            self._open[key] = Page(event["payload"]["summary"], self._now())
            self.pages.append(self._open[key])
            self._messages.append(Message(PAGERDUTY, self._now(), event["payload"]["summary"], urgent=True))

    async def said(self, store: Store) -> Reported:
        """Return everything that was reported until now, with the reports and the job log of the daemon's store."""
        rows = await JobLog(store).rows(JobFilter(0, math.inf))
        return Reported(
            statements=self._statements,
            pages=self.pages,
            incidents=[incident_doc(incident) for incident in self._last.records.incidents],
            queue_times=list(self._queue_times()),
            alerts=self._alertmanager.pages,
            messages=sorted([*self._messages, *self._alertmanager.messages], key=lambda message: message.at),
            screens=[*self._screens, *await _reports(self._last, store)],
            loss_causes={row.runner: str(row.cause) for row in rows if row.cause},
        )

    def _queue_times(self) -> Iterator[QueueTimes]:
        records = self._last.records
        for row in overview(self._last).pools:
            jobs = records.totals.get(row.name, NO_SAMPLE) + records.slot.get(row.name, NO_SAMPLE)
            objective = row.objective
            p95 = jobs.started_within(0.95)
            yield QueueTimes(row.name, objective.jobs, objective.within, objective.achieved, p95, objective.estimated)


def _state(statement: Statement) -> object:
    top, problems = statement.headline, statement.overview
    incidents = [(incident.state, incident.code) for incident in problems.incidents]
    # A pool with little traffic keeps changing between these two.
    pools = [row.state.replace("idle", "serving") for row in problems.pools]
    return top.level, top.whose, top.attention, incidents, pools


def _commands(status: Status) -> Iterator[Screen]:
    """Yield the output of ``status``, and of ``explain`` for each pool."""
    shown, output = document(status), io.StringIO()
    Console(file=output, width=200).print(terminal.overview(shown))
    yield Screen(STATUS, status.at, output.getvalue())
    for pool in shown.pools:
        found = answer(shown, pool.name)
        yield Screen(EXPLAIN, status.at, "\n".join(line.text for line in text(found)), pool.name, found.healthy)


async def _reports(status: Status, store: Store) -> list[Screen]:
    """Return the report of each incident and of each switch."""
    history, switches = await store.history(limit=1000), await store.intents(since=0.0)
    incidents = status.records.incidents
    texts = {one.id: outage(one.id, history, switches, status.pools, status.at, incidents) for one in incidents}
    texts |= {switch.id: report.incident(switch, history, pools=status.pools) for switch in switches}
    return [Screen(REPORT, status.at, markdown, subject) for subject, markdown in texts.items()]
