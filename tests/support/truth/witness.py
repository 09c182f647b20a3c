"""Collect what a daemon reports in simulated time: its status in each cycle, and the events that PagerDuty gets."""

import json
import math
from collections.abc import Callable, Iterator
from typing import Any

from support.truth.judge import Page, QueueTimes, Reported, Statement

from monitor.demo.scenario import Scenario
from monitor.model.records import NO_SAMPLE
from monitor.model.status import Status
from monitor.records.overview import incident_doc, overview
from monitor.status.headline import headline

PAGERDUTY = "http://127.0.0.1:1"

_HIDING = frozenset({"region_dark", "api_unreachable", "api_unauthorised", "github_unreachable", "github_unauthorised"})


class Witness:
    """Records every cycle, and stands in for PagerDuty's Events API."""

    def __init__(self, now: Callable[[], float]) -> None:
        self._now = now
        self._statements: list[Statement] = []
        self._pages: list[Page] = []
        self._open: dict[str, Page] = {}
        self._last: Status | None = None

    def see(self, status: Status) -> None:
        self._statements.append(Statement(status.at, headline(status), overview(status)))
        self._last = status

    async def pagerduty(self, _: Any, receive: Any, send: Any) -> None:
        event = json.loads((await receive())["body"])
        key = event["dedup_key"]
        if event["event_action"] == "resolve" and key in self._open:
            self._open.pop(key).resolved_at = self._now()
        elif event["event_action"] == "trigger" and key not in self._open:
            self._open[key] = Page(event["payload"]["summary"], self._now())
            self._pages.append(self._open[key])
        await send({"type": "http.response.start", "status": 202, "headers": []})
        await send({"type": "http.response.body", "body": b"{}"})

    @property
    def said(self) -> Reported:
        records = self._last.records
        incidents = [incident_doc(incident) for incident in records.incidents]
        return Reported(self._statements, self._pages, incidents, list(self._queue_times()))

    def _queue_times(self) -> Iterator[QueueTimes]:
        records = self._last.records
        for row in self._statements[-1].overview.pools:
            jobs = records.totals.get(row.name, NO_SAMPLE) + records.slot.get(row.name, NO_SAMPLE)
            objective = row.objective
            p95 = jobs.started_within(0.95)
            yield QueueTimes(row.name, objective.jobs, objective.within, objective.achieved, p95, objective.estimated)


def hidden_periods(scenario: Scenario, began: float) -> list[tuple[float, float]]:
    """Return the periods in which a scenario's faults keep the daemon from reading a cluster or GitHub."""
    periods = []
    events = scenario.events
    for fault in (event for event in events if event.does == "fault" and event.what in _HIDING):
        ends = (one.at for one in events if (one.does, one.what) == ("clear", fault.what) and one.at > fault.at)
        periods.append((began + fault.at, began + min(ends, default=math.inf)))
    return periods
