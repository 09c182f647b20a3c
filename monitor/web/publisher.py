"""Hold the newest cycle's results for the web server, with the status in a few sentences of HTML."""

import asyncio
from collections.abc import Mapping
from dataclasses import dataclass, field
from html import escape
from typing import Protocol

from monitor.model.board import ObserverObservation
from monitor.model.fleet import Fleet, Timing
from monitor.model.kubernetes import ClusterObservation
from monitor.model.records import Records
from monitor.model.status import Status
from monitor.model.switch import HistoryEntry, PoolState
from monitor.model.text import date, name_list, span
from monitor.model.verdict import DecisionKind
from monitor.notify.alert import TAKE_ACTION
from monitor.records.schema import ApprovalDoc
from monitor.records.views.approvals import approvals
from monitor.status.actions import PATH as ACT
from monitor.status.actions import Offer, offers
from monitor.status.headline import headline, jobs_of
from monitor.status.schema import HeadlineDoc

_MOST_POOLS = 50
_ATTENTION = {
    "now": "Needs attention now",
    "working hours": "Not urgent",
    "none": "No action needed right now",
}
_MARKS = {"ok": "✓", "busy": "→", "warn": "!", "bad": "✕", "blind": "?"}

_NOT_LIVE = "This summary is not live. Reload the page to update it."

WAITING = "<h1>Waiting for the first cycle</h1><p>Reload this page in a few seconds.</p>"


@dataclass(frozen=True, slots=True)
class Summary:
    """The most important facts of one cycle.

    Attributes:
        pools: the state of each pool, by name; those with a decision first.
        more: number of pools that are left out.
    """

    at: float
    headline: HeadlineDoc
    pools: tuple[tuple[str, str], ...]
    more: int


def summary(status: Status) -> Summary:
    """Return the most important facts of a cycle."""
    decided = {name for name, one in status.decisions.items() if one.kind is not DecisionKind.NONE}
    names = sorted(status.fleet.pools, key=lambda name: name not in decided)
    pools = tuple((name, _pool(status, name)) for name in names[:_MOST_POOLS])
    return Summary(status.at, headline(status), pools, len(names) - len(pools))


def _pool(status: Status, name: str) -> str:
    state, decision = status.pools.get(name), status.decisions.get(name)
    jobs = jobs_of(status, [name], "no recent jobs")
    pool = status.fleet.pools[name]
    served = name_list([pool.called(cluster) for cluster in state.open]) if state else ""
    where = f"active in {served}" if served else "active cluster unknown"
    if decision is None or decision.kind is DecisionKind.NONE:
        takeover = status.takeovers.get(name)
        return f"{jobs}; {where}." + (f" {takeover.sentence}" if takeover else "")
    return f"{jobs}; {where}. {decision.sentence}"


def as_html(found: Summary, silence: float | None, *, acts: bool = False) -> str:
    """Return the summary as HTML that the page's scripts replace.

    Args:
        found: the newest summary.
        silence: seconds since then, if it is too old to be the current state; otherwise None.
        acts: operators may act on the page.
    """
    top = found.headline
    if silence is not None:
        level, title = "blind", f"No updates for {span(silence)}"
        lines = [
            "<p>The data below may be out of date. Check that the daemon is running.</p>",
            f'<p class="quiet">Last update: {date(found.at)}. Last status: {escape(top.title)}.</p>',
        ]
    else:
        level, title = top.level, top.title
        lines = [
            f"<p>{with_commands(top.remedy)}</p>" if top.remedy else "",
            f'<p><a href="{ACT}">{TAKE_ACTION}</a></p>' if top.remedy and acts else "",
            f"<p>{escape(top.sentence)}</p>",
            f"<p>{with_commands(top.next_step)}</p>" if top.next_step and not top.remedy else "",
            f"<p><strong>{_ATTENTION[top.attention]}</strong></p>",
            f'<p class="quiet">As of {date(found.at)}. {_NOT_LIVE}</p>',
        ]
    mark = f'<span class="state tone-{level}"><span class="sign" aria-hidden="true">{_MARKS[level]}</span>'
    pools = [f"<li><strong>{escape(name)}</strong>: {with_commands(text)}</li>" for name, text in found.pools]
    more = [f"<li>+{found.more} more. To list all: <code>arc-monitor status</code></li>"] if found.more else []
    return (
        f'<section class="banner level-{level}" aria-label="Overall">'
        f"<h1>{mark}{escape(title)}</span></h1>{''.join(lines)}</section>"
        f'<h2 id="pools">Pools{"" if silence is None else " (last known state)"}</h2>'
        f'<ul class="summary">{"".join(pools + more)}</ul>'
    )


def with_commands(text: str) -> str:
    """Return a sentence with the commands in its backticks as code."""
    parts = escape(text).split("`")
    return "".join(f"<code>{part}</code>" if index % 2 else part for index, part in enumerate(parts))


class Exposition(Protocol):
    """The metrics of one cycle in both formats. The first access may render them, which is slow for a large fleet."""

    @property
    def text_gzip(self) -> bytes:
        """Prometheus text format 0.0.4, compressed."""

    @property
    def openmetrics_gzip(self) -> bytes:
        """OpenMetrics 1.0.0, compressed."""


@dataclass(frozen=True, slots=True)
class Published:
    """One cycle's results. Only ``metrics`` may hold the status itself, which is most of a large fleet's memory.

    Attributes:
        version: increases by one with each cycle; used in the ETag and in events.
        at: when they were published; ``timing`` determines how long they are fresh.
        observer: the daemon's observation of itself.
        history: the newest entries, newest first.
        summary: the most important facts, for readers without scripts.
        packed: the status document, compressed (see ``status.build.packed``).
        offers: what an operator can do now.
        records: the incidents, and the samples that are not in the store yet.
        approvals: the switches that wait for approval.
        clusters: their newest observations, and ``pools`` the desired states, for the limits of the active members.
    """

    version: int
    at: float
    timing: Timing
    observer: ObserverObservation
    history: tuple[HistoryEntry, ...]
    packed: bytes
    metrics: Exposition
    summary: Summary
    offers: tuple[Offer, ...]
    fleet: Fleet
    records: Records
    approvals: tuple[ApprovalDoc, ...]
    clusters: Mapping[str, ClusterObservation]
    pools: Mapping[str, PoolState]


@dataclass(eq=False, slots=True)
class Subscription:
    """A client's subscription to new results."""

    loop: asyncio.AbstractEventLoop
    news: asyncio.Event = field(default_factory=asyncio.Event)

    async def wait(self, within: float) -> bool:
        """Wait up to ``within`` seconds for new results or the publisher's end; return False on timeout."""
        try:
            async with asyncio.timeout(within):
                await self.news.wait()
        except TimeoutError:
            return False
        self.news.clear()
        return True


class Publisher:
    """Holds the newest results. ``publish`` and ``close`` may be called from any thread."""

    def __init__(self, *, max_subscribers: int = 128) -> None:
        self._newest: Published | None = None
        self._subscriptions: set[Subscription] = set()
        self._max_subscribers = max_subscribers
        self.closed = False

    @property
    def newest(self) -> Published | None:
        """The newest results; None before the first cycle."""
        return self._newest

    @property
    def subscribers(self) -> int:
        """Number of subscriptions."""
        return len(self._subscriptions)

    def publish(
        self, status: Status, packed: bytes, metrics: Exposition, at: float, prepared: Summary | None = None
    ) -> None:
        """Store one cycle's results, with the compressed status document, and notify all subscribers.

        ``at`` is the current time, not the cycle's start: the health check measures the time since the cycle's end.
        Without a summary, one is made, which takes a sixth of a second for a thousand clusters.
        """
        version = self._newest.version + 1 if self._newest else 1
        self._newest = Published(
            version,
            at,
            status.fleet.timing,
            status.snapshot.observer,
            status.history,
            packed,
            metrics,
            prepared or summary(status),
            offers(status),
            status.fleet,
            status.records,
            tuple(approvals(status)),
            status.snapshot.clusters,
            status.pools,
        )
        self._wake()

    def close(self) -> None:
        """End all event streams, so that the server can stop."""
        self.closed = True
        self._wake()

    def subscribe(self) -> Subscription | None:
        """Subscribe to new results; None if there are too many subscriptions."""
        if self.closed or len(self._subscriptions) >= self._max_subscribers:
            return None
        subscription = Subscription(asyncio.get_running_loop())
        self._subscriptions.add(subscription)
        return subscription

    def unsubscribe(self, subscription: Subscription) -> None:
        """Remove a subscription if it exists."""
        self._subscriptions.discard(subscription)

    def _wake(self) -> None:
        for subscription in tuple(self._subscriptions):
            if subscription.loop.is_closed():
                self.unsubscribe(subscription)
                continue
            subscription.loop.call_soon_threadsafe(subscription.news.set)
