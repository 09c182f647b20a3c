"""What people got from the daemon in one play, on every channel."""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from monitor.records.schema import IncidentDoc, OverviewDoc
from monitor.status.schema import HeadlineDoc

SLACK, PAGERDUTY, ALERTMANAGER = "slack", "pagerduty", "alertmanager"
STATUS, EXPLAIN, REPORT = "status", "explain", "report"


@dataclass(frozen=True)
class Statement:
    """What the page shows in one cycle."""

    at: float
    headline: HeadlineDoc
    overview: OverviewDoc


@dataclass
class Page:
    """One incident at PagerDuty, or one alert that Alertmanager delivers to the person on call."""

    summary: str
    opened_at: float
    resolved_at: float = math.inf


@dataclass(frozen=True)
class Message:
    """One notification. An ``urgent`` one asks for a person now."""

    channel: str
    at: float
    text: str
    urgent: bool = False


@dataclass(frozen=True)
class Screen:
    """The output of a command.

    Attributes:
        subject: the pool that ``explain`` is about, or the id of a report's incident or switch.
        healthy: whether ``explain`` exits with 0.
    """

    command: str
    at: float
    text: str
    subject: str = ""
    healthy: bool = False


@dataclass(frozen=True)
class QueueTimes:
    """What the report says about all jobs of a pool: their number, the share on time, and the 95th percentile."""

    pool: str
    jobs: int
    within: float
    on_time: float | None
    p95: int | None
    estimated: bool


@dataclass(frozen=True)
class Reported:
    """Everything that the daemon reported in one play.

    Attributes:
        pages: those of PagerDuty; ``alerts`` are those of Alertmanager.
        incidents: as of the end of the play.
        loss_causes: by the name of its runner, why ``history jobs`` says that a job was lost.
    """

    statements: Sequence[Statement]
    pages: Sequence[Page]
    incidents: Sequence[IncidentDoc]
    queue_times: Sequence[QueueTimes]
    alerts: Sequence[Page] = ()
    messages: Sequence[Message] = ()
    screens: Sequence[Screen] = ()
    loss_causes: Mapping[str, str] = field(default_factory=dict)
