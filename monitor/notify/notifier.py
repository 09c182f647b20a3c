"""Send the alerts of each cycle to all configured receivers, and remember across restarts which were sent."""

import math
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Protocol

from monitor.config.time_of_day import parse_time_of_day
from monitor.model.errors import MonitorError
from monitor.model.ports import Store
from monitor.model.settings import Settings
from monitor.model.status import Delivery, Notice, Status
from monitor.model.verdict import Severity
from monitor.notify.alert import (
    Alert,
    AlertUpdate,
    Key,
    Thread,
    group_of,
    identity_of,
    problem_of,
    unexplained,
    with_action_link,
    without_lead,
)
from monitor.notify.chores import CHECKLIST, ChoreTickets
from monitor.notify.collect import alerts_of, runs_again, stand_ins, successful_switches
from monitor.notify.delivery import Channel, EventReceiver, OpenHttp
from monitor.notify.digest.sender import Digest
from monitor.notify.escalation import Escalations
from monitor.notify.follow_ups import FollowUps
from monitor.notify.receivers import RESEND, Alertmanager, PagerDuty, Webhook
from monitor.notify.resolution import may_remain, still_urgent
from monitor.notify.slack import Slack
from monitor.notify.threads import Threads, merged, with_incidents
from monitor.notify.wording import with_records
from monitor.records.alert_names import INCIDENT, JOBS_WAIT, LOUDNESS
from monitor.records.muting import is_muted
from monitor.status.actions import Links


def _itself(key: Key) -> Key:
    return key


def _gathers(alert: Alert) -> bool:
    """Return whether a new alert waits for related ones. An incident's page has waited, and names all its pools."""
    # A stand-in gives way to an alert that says more.
    of_table = alert.incident and alert.severity is Severity.PAGE and alert.labels["alertname"] != INCIDENT
    return alert.ends and not of_table


class Ledger:
    """Keeps the active alerts, and returns for each cycle those that are new, due again, changed or resolved.

    Args:
        resend: seconds after which an active alert is due again.
        identity: returns the part of a key that identifies an alert; by default the whole key.
    """

    def __init__(self, resend: float, identity: Callable[[Key], Key] = _itself) -> None:
        self._resend = resend
        self._identity = identity
        self._active: dict[Key, Alert] = {}
        self._began_at: dict[Key, float] = {}
        self._seen_at: dict[Key, float] = {}
        self._sent_at: dict[Key, float] = {}
        self._waits_since: dict[Key, float] = {}

    @property
    def active(self) -> Mapping[Key, Alert]:
        """Alerts that were returned as new and have not ended."""
        return self._active

    def update(
        self, alerts: Sequence[Alert], now: float, moving: Collection[str] = (), gather: float = 0.0
    ) -> tuple[AlertUpdate, ...]:
        """Take the alerts that are active now, and return those to send.

        New alerts wait for ``gather`` seconds, so that related alerts that fire close together are sent together.
        While a pool or an incident is ``moving``, the severity of its alerts is not lowered: the result shows when the
        switch ends, or the jobs run.
        """
        settled = self._gathered(self._settled(self._distinct(alerts), now), now, gather)
        before, self._active = self._active, {}
        updates = []
        for key, alert in settled.items():
            known = before.pop(key, None)
            if known is None:
                self._active[key], self._sent_at[key] = alert, now
                updates.append(AlertUpdate(alert, now))
                continue
            quieter = LOUDNESS.index(alert.severity) < LOUDNESS.index(known.severity)
            if quieter and (alert.labels.get("pool", "") in moving or alert.incident in moving):
                alert = known  # noqa: PLW2901 - unchanged for now
            # A changed start would look like a new alert, so the first one is kept.
            active = self._active[key] = alert if alert.since == known.since else replace(alert, since=known.since)
            was = known.severity if known.severity is not alert.severity else None
            # Send it again with its incident's text, in case Alertmanager has not delivered it yet.
            joined_incident = bool(alert.incident) and not known.incident
            if was is not None or joined_incident or now - self._sent_at[key] >= self._resend:
                self._sent_at[key] = now
                updates.append(AlertUpdate(active, now, again=True, was=was))
        for key, alert in before.items():
            del self._sent_at[key]
            updates.append(AlertUpdate(alert, now, over=True))
        return tuple(updates)

    def _distinct(self, alerts: Iterable[Alert]) -> dict[Key, Alert]:
        """Return the alerts by identity; if several share an identity, keep the most severe."""
        found: dict[Key, Alert] = {}
        for alert in alerts:
            key = self._identity(alert.key)
            if key not in found or LOUDNESS.index(alert.severity) > LOUDNESS.index(found[key].severity):
                found[key] = alert
        return found

    def _gathered(self, alerts: dict[Key, Alert], now: float, gather: float) -> dict[Key, Alert]:
        """Return the alerts, without new ones that are still waiting for related alerts."""
        new = {key: group_of(alert.key) for key, alert in alerts.items() if key not in self._active and _gathers(alert)}
        self._waits_since = {group: self._waits_since.get(group, now) for group in new.values()}
        self._waits_since = {group: at for group, at in self._waits_since.items() if now - at < gather}
        early = {key for key, group in new.items() if group in self._waits_since}
        return {key: alert for key, alert in alerts.items() if key not in early}

    def _settled(self, alerts: Mapping[Key, Alert], now: float) -> dict[Key, Alert]:
        """Return alerts that have lasted for long enough, and active ones that have not been gone for long enough.

        The time is that of the problem, so one that gets worse or changes its name does not wait again.
        """
        problems = {key: problem_of(alert) for key, alert in alerts.items()}
        self._began_at = {problem: self._began_at.get(problem, now) for problem in problems.values()}
        settled = {key: alert for key, alert in alerts.items() if now - self._began_at[problems[key]] >= alert.settles}
        self._began_at |= {problems[key]: -math.inf for key in settled}
        self._seen_at = {key: self._seen_at[key] for key in self._active} | dict.fromkeys(alerts, now)
        gone = ((key, alert) for key, alert in self._active.items() if key not in settled)
        return settled | {key: alert for key, alert in gone if now - self._seen_at[key] < alert.lingers}


class NoticeStore:
    """The notices in the store, and those that an earlier process left there.

    A continuing problem is detected and sent again. A problem that does not reappear in time is resolved.
    """

    def __init__(self, store: Store) -> None:
        self._store = store
        self._written: dict[Key, Alert] | None = None
        self._left: dict[Key, Alert] = {}
        self._unsure: frozenset[Key] = frozenset()
        self._opened_at = 0.0
        self._continued: set[Key] = set()

    async def inherited(self, now: float) -> Collection[Alert]:
        """Return the alerts that an earlier process has sent, and that this one has neither continued nor resolved."""
        with suppress(MonitorError):  # the next cycle tries again
            await self._open(now)
        return self._left.values()

    def as_known(self, update: AlertUpdate) -> AlertUpdate:
        """Return the update marked as sent before if it is about a chore that an earlier process has sent."""
        return replace(update, again=True) if identity_of(update.alert.key) in self._continued else update

    def stop(self, active: Iterable[Key]) -> None:
        """Stop writing, as another process sends now; ``keep`` later checks whether it has sent ``active``."""
        self._written, self._left, self._unsure = None, {}, frozenset(active)

    async def keep(
        self,
        active: Mapping[Key, Alert],
        now: float,
        *,
        grace: float,
        delivered: bool,
        remains: Callable[[Alert], bool],
    ) -> tuple[AlertUpdate, ...]:
        """Store the alerts that are about to be sent; return alerts and resolutions an earlier process left unsent.

        Args:
            active: alerts that have begun and not ended.
            now: the cycle's time.
            grace: seconds in which a continuing problem must be detected again.
            delivered: no message is pending; otherwise alerts that have ended meanwhile stay stored.
            remains: returns whether the problem of an earlier process's ticket may still be there.
        """
        try:
            await self._write(active, now, delivered=delivered)
        except MonitorError:
            # Sending does not wait for the store; the cycle reports its failure, and the next call tries again.
            return ()
        unsent, self._unsure = self._unsure, frozenset()
        begun = tuple(AlertUpdate(alert, now) for key, alert in active.items() if key in unsent)
        if now - self._opened_at < grace:
            return begun
        over = {key: one for key, one in self._left.items() if one.severity is Severity.PAGE or not remains(one)}
        self._left = {key: alert for key, alert in self._left.items() if key not in over}
        return (*begun, *(AlertUpdate(alert, now, over=True, again=True) for alert in over.values()))

    async def _open(self, now: float) -> Mapping[Key, Alert]:
        if self._written is None:
            self._written = {identity_of(alert.key): alert for alert in map(_alert, await self._store.notices())}
            self._left, self._opened_at = self._written, now
            self._unsure -= self._written.keys()
        return self._written

    async def _write(self, active: Mapping[Key, Alert], now: float, *, delivered: bool) -> None:
        written = await self._open(now)
        self._continued &= written.keys()
        self._continued |= {key for key, one in self._left.items() if key in active and CHECKLIST in one.labels}
        self._left = {key: alert for key, alert in self._left.items() if key not in active}
        wanted = {**({} if delivered else written), **self._left, **active}
        if _threads(wanted) != _threads(written):
            await self._store.save_notices([_notice(alert) for alert in wanted.values()])
            self._written = wanted


def _threads(alerts: Mapping[Key, Alert]) -> Mapping[Key, tuple[Thread | None, str, int]]:
    """Return what the next process needs to know of each alert."""
    return {key: (alert.thread, alert.labels["severity"], alert.escalation) for key, alert in alerts.items()}


def _notice(alert: Alert) -> Notice:
    thread = alert.thread
    return Notice(
        alert.labels,
        alert.annotations["summary"],
        alert.since,
        incident=thread.id if thread else "",
        group=dict(thread.group) if thread else {},
        thread=thread.message if thread else "",
        escalation=alert.escalation,
    )


def _alert(notice: Notice) -> Alert:
    thread = Thread(notice.incident, tuple(sorted(notice.group.items())), notice.thread) if notice.incident else None
    return Alert(notice.labels, {"summary": notice.summary}, notice.since, thread=thread, escalation=notice.escalation)


GATHERED = 2
"""Cycles for which a new alert waits for others of the same problem, like Alertmanager's ``group_wait``."""

STARTS_AFTER_REPAIR = 60.0
"""Seconds that queued jobs get to start after the page for their cause has ended, before they page themselves."""


class Receiver(Protocol):
    """Destination of alerts. ``push`` never blocks and never raises; ``sends`` is False while another process sends."""

    def push(self, updates: Sequence[AlertUpdate], *, sends: bool) -> None:
        """Queue alerts that are new, due again or resolved; they are sent in the background."""

    @property
    def delivery(self) -> Delivery:
        """Statistics of the deliveries."""

    async def settle(self) -> None:
        """Wait until nothing is being sent; failed alerts wait for the next ``push``."""

    async def close(self) -> None:
        """Stop sending and close the connections."""


class Notifications:
    """Implements ``ports.Notifier``.

    Args:
        settings: the receivers, and labels for every alert.
        http: returns a client for (base URL, certificates).
        store: keeps sent alerts until their resolutions are sent.
        links: adds links to actions that operators can confirm; None for none.
    """

    def __init__(self, settings: Settings, http: OpenHttp, store: Store, links: Links | None = None) -> None:
        self._links = links
        self._labels = settings.alertmanager.labels
        self._grafana_url, self._page_url = settings.alertmanager.grafana_url, settings.alertmanager.page_url
        self._ledger = Ledger(RESEND)
        self._merges = settings.alertmanager.incidents
        self._merged = Ledger(RESEND)
        self._jobs_wait = Ledger(RESEND)
        self._paged_incidents: set[str] = set()
        self._peers = peers(settings, http)
        self._direct = direct(settings, http)
        self._direct_ledger = Ledger(RESEND, identity_of)
        self._threads = Threads()
        self._follow_ups = FollowUps(store)
        self._chores = ChoreTickets(self._labels)
        pagerduty = settings.notify.pagerduty
        self._escalations = Escalations(pagerduty.severity if pagerduty else Severity.PAGE)
        self._store = store
        self._notices = NoticeStore(store)
        self._digest = _digest(settings, http, store)
        self._receivers: tuple[Receiver | Digest, ...] = (*self._peers, *self._direct, *filter(None, [self._digest]))

    async def notify(self, status: Status) -> None:
        """Queue alerts that are new, due again or resolved; they are sent in the background."""
        # If the leader is unknown, there may be none, so every process sends.
        sends = not status.follows
        alerts: Sequence[Alert] = alerts_of(status, self._labels, status.at, self._grafana_url, self._page_url)
        if not status.leader:
            alerts = without_lead(alerts)
        alerts = [alert for alert in with_incidents(alerts, status, self._page_url) if not _is_muted(alert, status)]
        updates = self._ledger.update(alerts, status.at)
        inherited = await self._notices.inherited(status.at) if sends and self._direct else ()
        direct = self._by_thread(alerts, with_incidents([*inherited], status), status)
        self._push_to_peers(updates, status, sends=sends)
        if self._direct:
            await self._push_directly(direct, status, sends=sends)

    def _by_thread(
        self, alerts: Sequence[Alert], inherited: Sequence[Alert], status: Status
    ) -> tuple[AlertUpdate, ...]:
        """Return the updates for receivers that get threads, without alerts that another one explains."""
        for receiver in self._direct:
            if isinstance(receiver.channel, Slack):
                self._threads.messages = receiver.channel.messages
        switched = successful_switches(status, self._labels, self._page_url) if status.leader else ()
        events, spare = (
            with_incidents(found, status, self._page_url)
            for found in (switched, stand_ins(status, self._labels, self._grafana_url, self._page_url))
        )
        loud = self._chores.merged((one for one in self._unexplained(alerts) if not runs_again(one, status)), status)
        attached = self._threads.attach([*loud, *events], self._direct_ledger.active.values(), inherited, spare, status)
        moving = {pool for intent in status.running for pool in intent.pools} | still_urgent(status)
        return self._direct_ledger.update(attached, status.at, moving, GATHERED * status.fleet.timing.cycle)

    def _push_to_peers(self, updates: Sequence[AlertUpdate], status: Status, *, sends: bool) -> None:
        """Queue alerts, or one for each incident if that is configured, for every Alertmanager."""
        if self._merges and sends:
            updates = self._merged.update(merged(self._direct_ledger.active.values(), self._labels), status.at)
        else:
            self._merged = Ledger(RESEND)
            updates = (*updates, *self._jobs_wait.update(self._missing_pages(status), status.at))
        updates = self._linked(with_records(updates, status))
        for peer in self._peers:
            peer.push(updates, sends=sends)

    def _missing_pages(self, status: Status) -> list[Alert]:
        """Return a page for each urgent incident of which Alertmanager would deliver none.

        It is not named ``ArcMonitorIncident``, because that would inhibit the pages of other incidents.
        """
        needed = with_incidents(stand_ins(status, self._labels, self._grafana_url, self._page_url), status)
        self._paged_incidents &= {alert.incident for alert in needed}
        if not needed:
            return []
        paged = {
            alert.incident for alert in unexplained(self._ledger.active.values()) if alert.severity is Severity.PAGE
        }
        # Once sent, it stays. Otherwise it would page again whenever another alert ends.
        paged -= {alert.incident for alert in self._jobs_wait.active.values()}
        self._paged_incidents |= paged
        pages = []
        for alert in (alert for alert in needed if alert.incident not in paged):
            settles = max(alert.settles, STARTS_AFTER_REPAIR if alert.incident in self._paged_incidents else 0.0)
            labels = {**alert.labels, "alertname": JOBS_WAIT}
            pages.append(replace(alert, labels=labels, settles=settles, lingers=RESEND))
        return pages

    async def _push_directly(self, updates: tuple[AlertUpdate, ...], status: Status, *, sends: bool) -> None:
        """Queue updates for the other receivers, with what an earlier process did not send."""
        pages = updates
        if sends:
            pages = await self._escalated(updates, status)
            left = await self._left_behind(status, news=bool(pages))
            updates, pages = (tuple(map(self._notices.as_known, found)) for found in (updates, pages))
            updates += left
            pages += tuple(replace(one, alert=self._escalations.numbered(one.alert)) for one in left)
        else:
            self._notices.stop(self._direct_ledger.active)
            self._escalations.forget()
        updates, pages = with_records(updates, status), with_records(pages, status)
        for receiver in self._direct:
            own = pages if isinstance(receiver.channel, PagerDuty) else updates
            if isinstance(receiver.channel, Slack):
                own += await self._followed_up(updates, status)
                own = await self._digest.hold(own, status) if self._digest else own
            receiver.push(self._linked(own), sends=sends)
        await self._follow_ups.save(self._direct_ledger.active.values())

    async def _followed_up(self, updates: Sequence[AlertUpdate], status: Status) -> tuple[AlertUpdate, ...]:
        """Return the updates that only people read: what became of incidents whose jobs run again."""
        await self._follow_ups.restore(status)
        notices = self._follow_ups.update(updates, self._direct_ledger.active.values(), status)
        return with_records([AlertUpdate(notice, status.at) for notice in notices], status)

    async def _escalated(self, updates: Sequence[AlertUpdate], status: Status) -> tuple[AlertUpdate, ...]:
        """Return the updates for PagerDuty, which pages again when an incident becomes worse."""
        if not self._escalations.recalled:
            with suppress(MonitorError):  # the next cycle tries again
                self._escalations.recall(await self._store.notices(), status.at)
        return self._escalations.update(
            self._direct_ledger.active.values(), updates, status.records.incidents, status.at
        )

    def _linked(self, updates: Sequence[AlertUpdate]) -> tuple[AlertUpdate, ...]:
        """Return the alerts with fresh links to actions, if they are allowed."""
        return tuple(with_action_link(update, self._links) if self._links else update for update in updates)

    async def _left_behind(self, status: Status, *, news: bool) -> tuple[AlertUpdate, ...]:
        """Return what an earlier process did not send, and store what this one sends."""
        policies = [pool.policy for pool in status.fleet.pools.values()]
        grace = max((policy.confirm_after + policy.clear_after for policy in policies), default=0.0)
        delivered = not news and not any(receiver.delivery.pending for receiver in self._direct)
        active = {key: self._escalations.numbered(alert) for key, alert in self._direct_ledger.active.items()}
        remains = partial(may_remain, status=status)
        left = await self._notices.keep(active, status.at, grace=grace, delivered=delivered, remains=remains)
        # Stored alerts have no incident. Without it, their end would read as "Resolved" while its jobs are queued.
        alerts = with_incidents([update.alert for update in left], status, self._page_url)
        return tuple(replace(update, alert=alert) for update, alert in zip(left, alerts, strict=True))

    def _unexplained(self, alerts: Sequence[Alert]) -> list[Alert]:
        """Return the alerts for receivers without an Alertmanager: not suppressed by others, or sent already."""
        active, known = self._ledger.active, self._direct_ledger.active
        loud = {alert.key: alert for alert in unexplained(active.values(), alerts)}
        present = {alert.key for alert in alerts}
        for key, alert in active.items():
            sent = known.get(identity_of(key))
            if sent is None:
                continue
            if key not in present and alert.severity is Severity.PAGE and sent.severity is not Severity.PAGE:
                # Its problem is gone, and it only lingers. That is no reason to begin paging.
                loud[key] = sent
            elif key not in loud:
                # Outside an incident it has a thread of its own, and would page beside the alert that explains it.
                loud[key] = sent if not alert.incident and sent.severity is not alert.severity else alert
        return [replace(alert, settles=0.0, lingers=0.0) for alert in loud.values()]

    @property
    def deliveries(self) -> tuple[Delivery, ...]:
        """Statistics since start, one for each receiver."""
        return tuple(receiver.delivery for receiver in self._receivers)

    async def settle(self) -> None:
        """Wait until nothing is being sent."""
        for receiver in self._receivers:
            await receiver.settle()

    async def close(self) -> None:
        """Close all receivers."""
        for receiver in self._receivers:
            await receiver.close()


def _is_muted(alert: Alert, status: Status) -> bool:
    labels = alert.labels
    return alert.severity is Severity.TICKET and is_muted(status, labels.get("code", ""), [labels.get("pool", "")])


def _digest(settings: Settings, http: OpenHttp, store: Store) -> Digest | None:
    access, page_url = settings.notify.slack, settings.alertmanager.page_url
    if access is None or not access.digest:
        return None
    return Digest(parse_time_of_day(access.digest), store, Slack(access, page_url, http), page_url)


def peers(settings: Settings, http: OpenHttp) -> tuple[Receiver, ...]:
    """Return one receiver for each Alertmanager; it groups and inhibits by itself."""
    access = settings.alertmanager
    return tuple(Alertmanager(access, url, http(url, access.tls)) for url in access.urls)


def direct(settings: Settings, http: OpenHttp) -> tuple[EventReceiver, ...]:
    """Return the other configured receivers."""
    page, notify = settings.alertmanager.page_url, settings.notify
    found: list[Channel] = []
    if notify.slack is not None:
        found.append(Slack(notify.slack, page, http))
    if notify.pagerduty is not None:
        found.append(PagerDuty(notify.pagerduty, page, http))
    if notify.webhook is not None:
        found.append(Webhook(notify.webhook, page, http))
    return tuple(map(EventReceiver, found))
