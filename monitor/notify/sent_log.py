"""Store what each receiver has accepted, so that the next process or leader sends only what is new.

This is the only stored record of notifications, like Alertmanager's notification log. It is written before a message is
sent, and again once that was accepted. Sending never depends on the store.
"""

import asyncio
import hashlib
import math
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Final

from msgspec import Struct

from monitor.model.errors import MonitorError
from monitor.model.ports import Store
from monitor.model.status import Refusal, Status
from monitor.notify.alert import Alert, AlertUpdate, Thread, identity_of, link_annotations
from monitor.notify.older_releases import OlderReleases
from monitor.notify.receiver import Channel, Receiver, Sent
from monitor.records.alert_names import FOLLOWER_BLIND
from monitor.records.archive import packed, unpacked

KEY: Final = "sent"

FOLLOW_EVERY = 30.0
"""Seconds between two reads by a follower, which has to send if the store can no longer name a leader."""


class _Alert(Struct, frozen=True, omit_defaults=True):
    """As much of an ``Alert`` as its resolution needs. Field names are stored, here and below."""

    labels: dict[str, str]
    since: float
    summary: str = ""
    title: str = ""
    step: str = ""
    links: dict[str, str] = {}
    ends: bool = True
    gone_at: float | None = None
    incident: str = ""
    restates: bool = False
    thread: Thread | None = None
    escalation: int = 0
    facts: str = ""


class _Receiver(Struct, frozen=True, omit_defaults=True):
    """A ``Sent``; each accepted alert has the time at which it was sent. ``address`` is a hash."""

    address: str
    accepted: list[tuple[_Alert, float]] = []
    unsure: list[_Alert] = []
    messages: dict[str, str] = {}
    refusal: Refusal | None = None


class _Log(Struct, frozen=True):
    """The open alerts, and each receiver by its name."""

    alerts: list[_Alert] = []
    receivers: dict[str, _Receiver] = {}


class SentLog:
    """Reads the log once for each term as leader, and writes it whenever it has changed.

    Args:
        store: where the log is kept.
        receivers: their ``sent`` is the part of the log that is in memory.
        with_digest: whether Slack gets a digest.
    """

    def __init__(self, store: Store, receivers: Sequence[Receiver], *, with_digest: bool) -> None:
        self._store = store
        self._receivers = receivers
        self._older = OlderReleases(store, receivers, with_digest=with_digest)
        self._alerts: Sequence[Alert] = ()
        self._leads = False
        self._sends_since = math.inf
        self._read_at = -math.inf
        self._is_read = False
        self._written: object = None
        self._writing = asyncio.Lock()
        self._tasks: set[asyncio.Task[None]] = set()
        for receiver in receivers:
            receiver.on_change = self._write_soon

    async def read(self, status: Status) -> list[Alert] | None:
        """Give each receiver what it has accepted, and return the open alerts; None if the log was not read now."""
        self._leads = status.leader
        self._sends_since = math.inf if status.follows else min(self._sends_since, status.at)
        self._is_read &= not status.follows
        if self._is_read or (status.follows and status.at - self._read_at < FOLLOW_EVERY):
            return None
        try:
            log = unpacked(KEY, await self._store.archived(KEY), _Log) or _Log()
            parts = {receiver.channel.name: Sent() for receiver in self._receivers}
            parts |= {name: _sent(stored) for name, stored in log.receivers.items()}
            alerts = await self._older.merge([*map(_alert, log.alerts)], parts, status)
        except MonitorError:
            return None  # the next cycle tries again
        for receiver in self._receivers:
            name, address = receiver.channel.name, _address(receiver.channel)
            has_moved = name in log.receivers and log.receivers[name].address != address
            receiver.sent = _with_own(_moved(parts[name]) if has_moved else parts[name], receiver, self._sends_since)
        self._is_read, self._read_at = not status.follows, status.at
        self._written = None if log.alerts or log.receivers or alerts else self._gist(())
        return alerts

    async def write(self, alerts: Sequence[Alert] | None = None) -> None:
        """Store the open alerts, by default those of the last call, and what each receiver has."""
        self._alerts = self._alerts if alerts is None else alerts
        async with self._writing:
            if not (self._leads and self._is_read) or (gist := self._gist(self._alerts)) == self._written:
                return
            receivers = {receiver.channel.name: _stored_receiver(receiver) for receiver in self._receivers}
            with suppress(MonitorError):  # the next cycle tries again
                await self._store.archive(KEY, packed(_Log([*map(_stored, self._alerts)], receivers)))
                await self._older.write(self._alerts)
                self._written = gist

    async def settle(self) -> None:
        """Wait until nothing is being written."""
        if self._tasks:
            await asyncio.wait(self._tasks)

    async def close(self) -> None:
        """Stop writing."""
        for task in self._tasks:
            task.cancel()
        await self.settle()

    def _write_soon(self) -> None:
        """Write in the background, so that a slow store delays no message."""
        # One task may be writing an older state. A second one waits for it, and then writes all later changes.
        self._tasks = {task for task in self._tasks if not task.done()}
        if len(self._tasks) < 2:
            self._tasks.add(asyncio.create_task(self.write(), name="sent log"))

    def _gist(self, alerts: Sequence[Alert]) -> object:
        """Return what is worth a write. Texts are not, because their numbers change in every cycle."""
        parts: list[object] = [{_gist_of(alert) for alert in alerts}]
        for receiver in self._receivers:
            sent = receiver.sent
            parts.append(sent.refusal and (sent.refusal.since, sent.refusal.persists))
            if not receiver.channel.expires:
                accepted = {(_gist_of(update.alert), update.at) for update in sent.accepted.values()}
                parts += [accepted, {*map(_gist_of, sent.unsure.values())}, dict(sent.messages)]
        return parts


def _gist_of(alert: Alert) -> object:
    return identity_of(alert.key), alert.revision, alert.thread, alert.incident


def _with_own(stored: Sent, receiver: Receiver, sends_since: float) -> Sent:
    """Return a receiver's stored part, with what this process has sent while it could not read the log."""
    own = receiver.sent
    if receiver.channel.expires:
        # A former leader must not resolve the alerts that it once sent. They have expired, or are the new leader's.
        kept = {
            key: update for key, update in own.accepted.items() if update.alert.labels["alertname"] == FOLLOWER_BLIND
        }
        return Sent(kept, refusal=stored.refusal)
    recent = {key: update for key, update in own.accepted.items() if update.at >= sends_since}
    messages = own.messages | stored.messages if recent else stored.messages
    return replace(stored, accepted=stored.accepted | recent, messages=messages)


def _address(channel: Channel) -> str:
    return hashlib.sha256(channel.address.encode()).hexdigest()[:16]


def _stored_receiver(receiver: Receiver) -> _Receiver:
    sent, address = receiver.sent, _address(receiver.channel)
    # Its alerts are repeated every minute, and end by themselves if the next process does not have them.
    if receiver.channel.expires:
        return _Receiver(address, refusal=sent.refusal)
    accepted = [(_stored(update.alert), update.at) for update in sent.accepted.values()]
    return _Receiver(address, accepted, [*map(_stored, sent.unsure.values())], dict(sent.messages), sent.refusal)


def _sent(stored: _Receiver) -> Sent:
    updates = (AlertUpdate(_alert(alert), at) for alert, at in stored.accepted)
    accepted = {identity_of(update.alert.key): update for update in updates}
    unsure = {identity_of(alert.key): alert for alert in map(_alert, stored.unsure)}
    return Sent(accepted, unsure, stored.messages, stored.refusal)


def _moved(sent: Sent) -> Sent:
    """Return the part of a receiver with a new address. That may be another channel, or the same with a new file."""
    return Sent(unsure={key: alert for key, alert in sent.alerts.items() if alert.ends}, refusal=sent.refusal)


def _stored(alert: Alert) -> _Alert:
    return _Alert(
        labels=dict(alert.key),
        since=alert.since,
        summary=alert.annotations.get("summary", ""),
        title=alert.title,
        step=alert.step,
        links=link_annotations(alert),
        ends=alert.ends,
        gone_at=alert.gone_at,
        incident=alert.incident,
        restates=alert.restates,
        thread=alert.thread,
        escalation=alert.escalation,
        facts=alert.facts,
    )


def _alert(stored: _Alert) -> Alert:
    return Alert(
        stored.labels,
        {"summary": stored.summary, "description": stored.summary, "runbook_url": "", **stored.links},
        stored.since,
        ends=stored.ends,
        title=stored.title,
        step=stored.step,
        incident=stored.incident,
        restates=stored.restates,
        thread=stored.thread,
        escalation=stored.escalation,
        facts=stored.facts,
        gone_at=stored.gone_at,
        inherited=True,
    )
