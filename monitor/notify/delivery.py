"""Deliver notifications: queueing, retries, and tracking which alerts fire or resolve.

Only the leader sends firing and resolved notifications. A follower keeps the same records without sending, so it can
resolve the alerts that the previous leader fired.
"""

import asyncio
import base64
import re
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import replace
from typing import Protocol

import structlog

from monitor.model.errors import MonitorError, Permanent, Transient
from monitor.model.settings import BasicAuth, TlsFiles
from monitor.model.status import Delivery
from monitor.model.verdict import Severity
from monitor.notify.alert import Alert, AlertUpdate, Key, identity_of, is_follow_up
from monitor.records.alert_names import LOUDNESS
from monitor.system.files import read_promptly, read_text
from monitor.system.log import clean

BATCH = 200
MAX_PENDING = 5000

LONGEST_PAUSE = 64
"""Maximum number of pushes that a refused message waits before a retry; each cycle has one push."""

_log = structlog.get_logger(__name__)


class Response(Protocol):
    """The part of an HTTP response that this module uses."""

    @property
    def status(self) -> int:
        """The status code."""

    @property
    def body(self) -> bytes:
        """The whole content."""


class Http(Protocol):
    """The part of the HTTP client that this module uses."""

    def request(
        self, method: str, url_or_path: str, /, *, headers: Mapping[str, str], json: object
    ) -> Awaitable[Response]:
        """Send one request; raises a MonitorError if there is no response."""

    async def close(self) -> None:
        """Close the connections."""


OpenHttp = Callable[[str, TlsFiles], Http]
"""Returns a client for (base URL, certificates)."""


class Outbox:
    """Queue of one receiver: the newest state of each alert, for at most ``MAX_PENDING`` alerts.

    Args:
        name: of the receiver, for the log; no secret.
        deliver: sends one message. After a ``MonitorError`` it is tried again at the next push. If the error is
            ``Permanent``, the receiver refuses this message: the others are still sent, and the pause before each
            further attempt doubles. If it has a ``retry_after``, all messages wait that long.
        message: selects the waiting alerts for the next message.
        identity: returns the part of a key that identifies an alert.
    """

    def __init__(
        self,
        name: str,
        deliver: Callable[[Sequence[AlertUpdate]], Awaitable[None]],
        message: Callable[[Sequence[AlertUpdate]], Sequence[AlertUpdate]] = lambda waiting: waiting[:BATCH],
        identity: Callable[[Key], Key] = lambda key: key,
    ) -> None:
        self._name = name
        self._identity = identity
        self._deliver = deliver
        self._message = message
        self._pending: dict[Key, AlertUpdate] = {}
        self._pauses: dict[Key, tuple[int, int]] = {}
        self._task: asyncio.Task[None] | None = None
        self._reached = True
        self._failures = 0
        self._delivered_at: float | None = None

    @property
    def delivery(self) -> Delivery:
        """Statistics of the deliveries."""
        return Delivery(self._name, len(self._pending), self._failures, self._delivered_at)

    def push(self, updates: Sequence[AlertUpdate]) -> None:
        """Queue alerts, and start sending if necessary."""
        new = {self._identity(one.alert.key): one for one in updates}
        self._pending |= new
        self._pauses = {
            key: (left - 1, pause)
            for key, (left, pause) in self._pauses.items()
            if key == _ALL or (key in self._pending and key not in new)
        }
        for key in list(self._pending)[: max(0, len(self._pending) - MAX_PENDING)]:
            del self._pending[key]
        if self._pending and (self._task is None or self._task.done()):
            self._task = asyncio.create_task(self._send_all(), name=f"notify {self._name}")

    def forget(self) -> None:
        """Empty the queue: another process leads now and sends these alerts."""
        self._pending.clear()

    async def settle(self) -> None:
        """Wait until nothing is being sent."""
        if self._task is not None:
            await asyncio.wait([self._task])

    async def close(self) -> None:
        """Stop sending."""
        if self._task is not None:
            self._task.cancel()
            await asyncio.wait([self._task])

    async def _send_all(self) -> None:
        while waiting := self._due():
            batch = {self._identity(one.alert.key): one for one in self._message(waiting)}
            try:
                await self._deliver(list(batch.values()))
            except Permanent as error:
                self._failed("receiver rejected alerts", error)
                self._pause(*batch)
                continue
            except MonitorError as error:
                self._failed("failed to reach receiver, will retry", error)
                if isinstance(error, Transient) and error.retry_after:
                    self._pause(_ALL)
                return
            except Exception:  # noqa: BLE001 - the same alerts would block all later ones, without a log entry
                _log.exception("failed to deliver alerts", receiver=self._name, alerts=len(batch))
                self._failures += 1
            else:
                self._delivered_at = max(update.at for update in batch.values())
                if not self._reached:
                    self._reached = True
                    _log.info("receiver is reachable again", receiver=self._name)
            self._pauses.pop(_ALL, None)
            for key, update in batch.items():
                if self._pending.get(key) is update:
                    del self._pending[key]

    def _due(self) -> list[AlertUpdate]:
        """Return the waiting alerts that may be sent now."""
        if self._paused(_ALL):
            return []
        return [update for key, update in self._pending.items() if not self._paused(key)]

    def _paused(self, key: Key) -> bool:
        return key in self._pauses and self._pauses[key][0] > 0

    def _pause(self, *keys: Key) -> None:
        """Delay these alerts by one push, and double the delay after each further refusal."""
        for key in keys:
            pause = min(LONGEST_PAUSE, 2 * self._pauses[key][1]) if key in self._pauses else 1
            self._pauses[key] = pause, pause

    def _failed(self, event: str, error: MonitorError) -> None:
        """Count a failure, and log the first one in a row."""
        if self._reached:
            _log.warning(event, receiver=self._name, reason=str(error))
        self._reached = False
        self._failures += 1


_ALL: Key = ()
"""In place of an alert's key: every alert of the receiver."""

_SHOWN = 200
"""Characters of a refusal's body that are logged."""


def judge(name: str, answer: Response, hide: str = "") -> None:
    """Raise an error unless the status is 2xx; ``hide`` is a secret that the body might repeat.

    Raises:
        Permanent: the receiver refuses the message, or the key or address that it was sent to. PagerDuty answers a
            wrong integration key with 400, Slack an archived channel with 410.
        Transient: a retry may succeed.
    """
    if answer.status // 100 == 2:
        return
    if answer.status // 100 == 4 and answer.status not in {401, 403, 404, 408, 429}:
        body = answer.body[:4096].decode("utf-8", errors="replace")
        body = clean(body.replace(hide, "(secret)") if hide else body, _SHOWN)
        raise Permanent(f"{name} returned HTTP {answer.status}: {body}")
    raise Transient(f"{name} returned HTTP {answer.status}", retry_after=60.0 if answer.status == 429 else None)


def authorization(token_file: str, basic_auth: BasicAuth | None) -> dict[str, str]:
    """Return the header for a bearer token, or for a user with a password; empty if neither is configured.

    Raises:
        Transient: a file can't be read.
    """
    if token_file:
        return {"Authorization": f"Bearer {secret(token_file)}"}
    if basic_auth is None:
        return {}
    pair = f"{basic_auth.username}:{secret(basic_auth.password_file)}".encode()
    return {"Authorization": f"Basic {base64.b64encode(pair).decode()}"}


def secret(path: str) -> str:
    """Return the current secret from its file, so that a renewed one is used.

    Raises:
        Transient: it can't be read, or is not a valid secret.
    """
    try:
        text = read_promptly(read_text, path).strip()
    except OSError as error:
        raise Transient(f"can't read {path}: {error.strerror}") from error
    if not re.fullmatch(r"[!-~]+", text):  # an HTTP client's error would quote an invalid header
        raise Transient(f"file {path} must contain a single token of printable ASCII characters")
    return text


class Channel(Protocol):
    """Sends the messages of one receiver.

    Attributes:
        name: of the receiver, for the log; no secret.
        severity: lowest severity that is sent.
        at_a_time: alerts per message, regardless of their group; 0 for all alerts of one group.
    """

    name: str
    severity: Severity
    at_a_time: int

    def group(self, alert: Alert, /) -> Key:
        """Return what the alerts of one message share."""

    async def deliver(self, updates: Sequence[AlertUpdate], begun: Mapping[Key, AlertUpdate], /) -> None:
        """Send one message; errors are handled as by ``Outbox``.

        Args:
            updates: the alerts that fired, changed or resolved.
            begun: alerts that were sent before and have not ended, by ``identity_of`` their key.
        """

    async def close(self) -> None:
        """Close the connections."""


class EventReceiver:
    """Reduces the alerts of each cycle to firing and resolved events, and queues them for a channel."""

    def __init__(self, channel: Channel) -> None:
        self.channel = channel
        self._least = LOUDNESS.index(channel.severity)
        self._begun: dict[Key, AlertUpdate] = {}
        self._outbox = Outbox(channel.name, self._send, self._message, identity_of)

    def push(self, updates: Sequence[AlertUpdate], *, sends: bool) -> None:
        """Queue alerts that are new or resolved, or whose severity has changed."""
        edges = [edge for one in updates if (edge := self._edge(one)) is not None]
        if sends:
            self._outbox.push(edges)
        else:
            self._outbox.forget()
            self._note(edges)

    def _edge(self, update: AlertUpdate) -> AlertUpdate | None:
        """Return what to send, if anything; an alert below the lowest severity counts as resolved."""
        loud = self._loud(update.alert.severity)
        if self._due_again(update):
            # Forget that it was sent, so that it is sent as a new alert, with its description.
            del self._begun[identity_of(update.alert.key)]
            return replace(update, again=False)
        if update.was is None:
            return update if update.over or (loud and not update.again) else None
        if loud:
            return update if self._loud(update.was) else replace(update, again=False, was=None)
        return replace(update, over=True, again=False) if self._loud(update.was) else None

    def _due_again(self, update: AlertUpdate) -> bool:
        begun, after = self._begun.get(identity_of(update.alert.key)), update.alert.repeats
        return begun is not None and update.again and not update.over and 0.0 < after <= update.at - begun.at

    def _loud(self, severity: Severity) -> bool:
        return LOUDNESS.index(severity) >= self._least

    @property
    def delivery(self) -> Delivery:
        """Statistics of the deliveries."""
        return self._outbox.delivery

    async def settle(self) -> None:
        """Wait until nothing is being sent."""
        await self._outbox.settle()

    async def close(self) -> None:
        """Stop sending and close the connections."""
        await self._outbox.close()
        await self.channel.close()

    def _message(self, waiting: Sequence[AlertUpdate]) -> Sequence[AlertUpdate]:
        """Return the alerts of one group; a new one comes first, as PagerDuty accepts some 120 events a minute."""
        if self.channel.at_a_time:
            return waiting[: self.channel.at_a_time]
        groups = [self.channel.group(one.alert) for one in waiting]
        known = {self.channel.group(one.alert) for one in self._begun.values()}
        first = min(groups, key=lambda group: group in known)
        return [one for one, group in zip(waiting, groups, strict=True) if group == first]

    async def _send(self, updates: Sequence[AlertUpdate]) -> None:
        # Skip the resolution of an alert that was never sent.
        news = [one for one in updates if not one.over or one.again or identity_of(one.alert.key) in self._begun]
        if news:
            await self.channel.deliver(news, self._begun)
        self._note(news)

    def _note(self, updates: Sequence[AlertUpdate]) -> None:
        for one in updates:
            # No end would ever remove a follow-up, so it is not kept.
            if one.over or is_follow_up(one.alert):
                self._begun.pop(identity_of(one.alert.key), None)
            else:
                self._begun[identity_of(one.alert.key)] = one
