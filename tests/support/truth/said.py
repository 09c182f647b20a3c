"""What people got from the daemon in one play, on every channel."""

import math
from bisect import bisect_right
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from monitor.records.schema import IncidentDoc, OverviewDoc
from monitor.status.schema import HeadlineDoc

SLACK, PAGERDUTY, ALERTMANAGER = "slack", "pagerduty", "alertmanager"
STATUS, EXPLAIN, REPORT = "status", "explain", "report"

ALL_HEALTHY = "All healthy"

_SAMPLED_EVERY = 30.0


@dataclass(frozen=True)
class Statement:
    """What the page shows in one cycle."""

    at: float
    headline: HeadlineDoc
    overview: OverviewDoc

    @property
    def all_healthy(self) -> bool:
        """Whether the headline's colour or its words say so."""
        return self.headline.level == "ok" or ALL_HEALTHY in self.headline.title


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
        statement: the index of the statement of the same cycle. While a switch runs, several have the same time.
    """

    command: str
    at: float
    text: str
    subject: str = ""
    healthy: bool = False
    statement: int = -1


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

    def samples(self) -> Iterator[Statement]:
        """Yield a statement every half minute, which is enough to find what lasts for minutes."""
        due = -math.inf
        for one in self.statements:
            if one.at >= due:
                due = one.at + _SAMPLED_EVERY
                yield one

    def statement_at(self, at: float) -> Statement:
        """Return the newest statement at a time."""
        return self.statements[max(bisect_right(self.statements, at, key=lambda one: one.at) - 1, 0)]

    def incidents_shown(self) -> Iterator[tuple[float, IncidentDoc]]:
        """Yield every incident of every statement with its time, and then all incidents as of the end."""
        for one in self.statements:
            yield from ((one.at, incident) for incident in (*one.overview.incidents, *one.overview.mitigated))
        yield from ((self.statements[-1].at, incident) for incident in self.incidents)
