"""Client of the Actions service, the only GitHub API that lists runner scale sets.

It is internal to GitHub and not part of the public REST API; its only description is GitHub's own client
(``actions/scaleset``). Its address and token come from ``POST /actions/runner-registration``, which takes a
registration token of the organisation (client.go) and last for about an hour. The registration token needs the
permission "Self-hosted runners: write". These two requests per hour count against the hourly limit of the REST API,
the others do not. This client never opens a scale set's session: that would take the session from the listener.
"""

import asyncio
import math
from collections.abc import Coroutine, Mapping
from copy import copy
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Protocol, TypeVar
from urllib.parse import urlsplit

import msgspec
import structlog

from monitor.model.errors import MonitorError, Permanent, Transient, Unauthorised
from monitor.model.github import ServiceGroup, ServiceScaleSet
from monitor.model.ports import Clock
from monitor.model.settings import GitHubAccess
from monitor.model.signal import UnknownCause
from monitor.model.urls import GitHubUrl
from monitor.observe.github.api.responses import error_of, json_bytes, kind, request_id
from monitor.observe.github.api.schemas import (
    AdminConnectionShape,
    GroupsShape,
    RegistrationTokenShape,
    ScaleSetShape,
    ScaleSetsShape,
)
from monitor.observe.github.api.write_pacer import WritePacer
from monitor.system.clock import ServerTime
from monitor.system.http import HttpClient, HttpResponse

REFRESH_AHEAD = 60.0
"""Seconds before a token expires at which a new one is requested; same as ARC's client."""

REFUSED_FOR = 60.0
"""Seconds without a retry after a failed login, except for fresh requests: every attempt counts against the limit."""

_AGAIN_AFTER = 1.0

T = TypeVar("T")


class Mint(Protocol):
    """Requests a token from the REST API; see ``GitHubClient.mint``."""

    def __call__(
        self, path: str, shape: type[T], *, body: object | None = None, remote_auth: str = "", fresh: bool = False
    ) -> Coroutine[Any, Any, T]:
        """Send one request."""


@dataclass(frozen=True, slots=True)
class Admin:
    """URL and token of the service. ``expires_at`` is in GitHub's time."""

    http: HttpClient
    token: str = field(repr=False)
    expires_at: float


class Registration:
    """Keeps one login to the service, shared by all concurrent callers."""

    def __init__(self, access: GitHubAccess, mint: Mint, http: HttpClient, clock: Clock, time: ServerTime) -> None:
        self._url = access.url
        self._mint = mint
        self._http = http
        self._clock = clock
        self._time = time
        self._held: Admin | None = None
        self._failed: tuple[float, MonitorError] | None = None
        self._lock = asyncio.Lock()

    def __repr__(self) -> str:
        return f"Registration({self._url.url!r})"

    async def admin(self, *, fresh: bool) -> Admin:
        """Return the current login; it is renewed a minute before it expires.

        Raises:
            Unauthorised: the credentials may not register runners.
            Permanent: the URL that GitHub returns can't be used.
            MonitorError: as ``GitHubClient.get``.
        """
        async with self._lock:
            held = self._held
            left = held.expires_at - self._time.now() if held else 0.0
            if held is not None and left >= REFRESH_AHEAD:
                return held
            try:
                return await self._register(fresh=fresh)
            except Transient:
                # The old token is still valid: a failed early renewal must not stop monitoring.
                if held is None or left <= 0:
                    raise
                return held

    async def renew(self, refused: str, *, fresh: bool) -> Admin:
        """Replace a login whose token was refused, unless another caller has done so already."""
        async with self._lock:
            if self._held is None or self._held.token == refused:
                return await self._register(fresh=fresh)
            return self._held

    async def close(self) -> None:
        """Close the HTTP connections."""
        held, self._held = self._held, None
        if held is not None:
            await held.http.close()

    async def _register(self, *, fresh: bool) -> Admin:
        if self._failed is not None and not fresh and self._clock.now() - self._failed[0] < REFUSED_FOR:
            raise copy(self._failed[1])
        try:
            self._held, self._failed = await self._find(fresh=fresh), None
        except MonitorError as error:
            self._failed = self._clock.now(), copy(error)
            raise
        return self._held

    async def _find(self, *, fresh: bool) -> Admin:
        ticket = await self._mint(token_path(self._url), RegistrationTokenShape, fresh=fresh)
        body = {"url": self._url.url, "runner_event": "register"}
        ask = partial(
            self._mint,
            "/actions/runner-registration",
            AdminConnectionShape,
            body=body,
            remote_auth=ticket.token,
            fresh=fresh,
        )
        try:
            connection = await ask()
        except Unauthorised:
            # GitHub may need a moment until every server accepts a new registration token; ARC's client retries too.
            await self._clock.sleep(_AGAIN_AFTER)
            connection = await ask()
        expires_at = _expiry(connection.token)
        place = _checked(connection.url, self._http.base_url)
        held = self._held
        http = held.http if held is not None and held.http.base_url == place else self._http.elsewhere(place)
        if held is not None and held.http is not http:
            await held.http.close()
        return Admin(http, connection.token, expires_at)


def token_path(url: GitHubUrl) -> str:
    """Return the API path that issues registration tokens for an organisation, enterprise or repository."""
    return f"{url.path}/actions/runners/registration-token"


def _expiry(token: str) -> float:
    """Return when the token expires. Its signature is not verified: the service does that."""
    import jwt  # noqa: PLC0415 - 8 MB with its cryptography, which only few have a use for

    try:
        expiry = jwt.decode(token, options={"verify_signature": False, "verify_exp": False})["exp"]
        return float(expiry)
    except (jwt.PyJWTError, KeyError, TypeError, ValueError):
        text = "POST /actions/runner-registration: the Actions service token has no expiry time"
        raise Transient(text, cause=UnknownCause.UNREADABLE) from None


def _checked(url: str, api: str) -> str:
    """Return the service's base URL if it is safe to send a token there: https, or http on the API's own host."""
    place, ours = urlsplit(url), urlsplit(api)
    plain_too = ours.scheme == "http" and place.scheme == "http" and place.hostname == ours.hostname
    if not place.hostname or place.username or place.query or (place.scheme != "https" and not plain_too):
        host = f"{place.scheme}://{place.hostname or ''}"
        raise Permanent(f"refusing to send a token to the Actions service at {host}: not a valid https URL")
    return url.rstrip("/")


log = structlog.get_logger(__name__)

GROUP_KEPT = 300.0
"""Seconds for which a group's id is cached."""

_GROUPS = "_apis/runtime/runnergroups/"
_SCALE_SETS = "_apis/runtime/runnerscalesets"
_VERSION = {"api-version": "6.0-preview"}
_GONE = "RunnerScaleSetNotFoundException"
_READS_AT_ONCE = 4
_BACK_OFF = 60.0


@dataclass(frozen=True, slots=True)
class _KnownGroup:
    group: ServiceGroup
    at: float


class ActionsService:
    """Client of one connection's Actions service; get it from ``GitHubClient.service``.

    Reads use the monitor lane: a few at a time, and none while the service is rate limiting. With ``fresh`` they are
    sent at once and skip every cache; a write must be based on such a read.

    Args:
        access: the connection; ``actions_service`` must be on, as signing in needs write permission.
        mint: requests a token from the REST API.
        http: HTTP client of the REST API; the client for the service's own origin is derived from it.
        turns: write pacer of the connection.
        clock: current time.
        time: GitHub's clock, which decides when tokens expire.
    """

    def __init__(
        self, access: GitHubAccess, mint: Mint, http: HttpClient, turns: WritePacer, clock: Clock, time: ServerTime
    ) -> None:
        self._connection = access.name
        self._on = access.actions_service
        self._registration = Registration(access, mint, http, clock, time)
        self._turns = turns
        self._clock = clock
        self._time = time
        self._slots = asyncio.Semaphore(_READS_AT_ONCE)
        self._closed_until = -math.inf
        self._groups: dict[str, _KnownGroup] = {}
        self._last_ids: dict[tuple[int, str], int] = {}
        self._moves = 0

    def __repr__(self) -> str:
        return f"ActionsService({self._connection!r})"

    @property
    def on(self) -> bool:
        """Return whether the connection uses the service. Every call raises ``Permanent`` if it does not."""
        return self._on

    @property
    def moves(self) -> int:
        """Number of moves sent, whatever their result."""
        return self._moves

    async def group(self, name: str, *, fresh: bool = False) -> ServiceGroup | None:
        """Return the runner group with this name; None if there is none.

        Raises:
            Unauthorised: 401 (after one try with a new token), 403, or a 404 for anything other than a scale set.
            Transient: rate limit, 5xx, or an unreadable response; ``Unreachable`` if there is no response.
            Permanent: the connection does not use the service, or any other 4xx.
        """
        known = self._groups.get(name.casefold())
        if known is not None and not fresh and self._clock.now() - known.at < GROUP_KEPT:
            return known.group
        at = self._clock.now()
        answer = await self._get(f"runner group {name}", _GROUPS, {"groupName": name}, fresh=fresh)
        listed = _decode(answer, GroupsShape)
        named = [one.value() for one in listed.value if one.name.casefold() == name.casefold()]
        if listed.count != len(listed.value) or len(named) > 1:
            raise _invalid_response(f"runner group {name}", answer)
        self._groups.pop(name.casefold(), None)
        if not named:
            return None
        self._groups[name.casefold()] = _KnownGroup(named[0], at)
        return named[0]

    async def scale_set(self, scale_set_id: int, *, fresh: bool = False) -> ServiceScaleSet | None:
        """Return the scale set with this id; None if the service reports it as missing. Raises as ``group``."""
        what = f"scale set {scale_set_id}"
        answer = await self._get(what, f"{_SCALE_SETS}/{scale_set_id}", {}, fresh=fresh, gone=_GONE)
        if answer.status == 404:
            return None
        found = _decode(answer, ScaleSetShape)
        if found.id != scale_set_id:
            raise _invalid_response(what, answer)
        return found.value()

    async def find(self, group_id: int, name: str, *, fresh: bool = False) -> ServiceScaleSet | None:
        """Return the scale set with this name in this group; None if there is none. Raises as ``group``."""
        what = f"scale set {name} in group {group_id}"
        answer = await self._get(what, _SCALE_SETS, {"runnerGroupId": group_id, "name": name}, fresh=fresh)
        listed = _decode(answer, ScaleSetsShape)
        named = [one for one in listed.value if one.name.casefold() == name.casefold()]
        fits = [one for one in named if one.runner_group_id == group_id]
        if listed.count != len(listed.value) or len(fits) != len(named) or len(fits) > 1:
            raise _invalid_response(what, answer)
        if not fits:
            return None
        self._last_ids[group_id, name.casefold()] = fits[0].id
        return fits[0].value()

    async def deleted(self, group_id: int, name: str) -> bool | None:
        """Return whether the scale set that was last found here no longer exists in any group.

        None if none was found here since the start. Raises as ``group``.
        """
        last = self._last_ids.get((group_id, name.casefold()))
        return None if last is None else await self.scale_set(last, fresh=True) is None

    async def move(self, scale_set_id: int, group_id: int) -> str:
        """Move a scale set to another group, in one request that is sent in order with the connection's other writes.

        Its listener keeps its session, and ARC does not move it back (``actions-runner-controller``
        autoscalingrunnerset_controller.go writes the group only when its spec changes). If the response is lost, the
        move may still have happened: read before retrying.

        Returns:
            The service's ActivityId, and GitHub's request id where there is one.

        Raises:
            Permanent: the target group already has a scale set with this name.
            Transient: also if the token was refused and renewed, or if the deadline passed before the request was sent;
                nothing was changed then.
            MonitorError: as ``group``.
        """
        what = f"moving scale set {scale_set_id} to group {group_id}"
        self._must_be_on()
        async with self._turns.next(what) as turn:
            admin = await self._registration.admin(fresh=True)
            left = turn.begin()
            self._moves += 1
            response = await admin.http.request(
                "PATCH",
                f"{_SCALE_SETS}/{scale_set_id}",
                headers=_headers(admin.token),
                params=_VERSION,
                json={"runnerGroupId": group_id},
                timeout=left,
            )
            named = request_id(response)
            log.info("scale set move sent", connection=self._connection, scale_set=scale_set_id, group=group_id,
                     status=response.status, request=named)  # fmt: skip
            if response.status == 401:
                await self._registration.renew(admin.token, fresh=True)
                raise Transient(f"{what}: token expired and has been renewed", retry_after=0.0)
            self._raise_for_status(what, response)
            return named

    async def close(self) -> None:
        """Close the HTTP connections."""
        await self._registration.close()

    async def _get(
        self, what: str, path: str, params: Mapping[str, str | int], *, fresh: bool, gone: str = ""
    ) -> HttpResponse:
        """Return one successful response, or a 404 of kind ``gone``."""
        self._must_be_on()
        if fresh:
            return await self._exchange(what, path, params, fresh=True, gone=gone)
        wait = self._closed_until - self._clock.now()
        if wait > 0:
            raise Transient(
                f"{self._connection}: can't read {what}, rate limited by the Actions service for {wait:.0f}s",
                retry_after=wait,
                cause=UnknownCause.RATE_LIMITED,
            )
        async with self._slots:
            return await self._exchange(what, path, params, fresh=False, gone=gone)

    async def _exchange(
        self, what: str, path: str, params: Mapping[str, str | int], *, fresh: bool, gone: str
    ) -> HttpResponse:
        query = {**params, **_VERSION}
        admin = await self._registration.admin(fresh=fresh)
        response = await admin.http.request("GET", path, headers=_headers(admin.token), params=query)
        if response.status == 401:
            admin = await self._registration.renew(admin.token, fresh=fresh)
            response = await admin.http.request("GET", path, headers=_headers(admin.token), params=query)
        if response.status != 404 or not gone or kind(response) != gone:
            self._raise_for_status(what, response)
        return response

    def _raise_for_status(self, what: str, response: HttpResponse) -> None:
        """Raise the error that a response stands for."""
        error = error_of(response, f"Actions service, {what}", github_now=self._time.now())
        if error is None:
            if not 200 <= response.status < 300:
                raise _invalid_response(what, response)
            return
        log.debug("actions service request failed", connection=self._connection, error=str(error))
        if isinstance(error, Transient) and error.cause is UnknownCause.RATE_LIMITED:
            error.retry_after = _BACK_OFF if error.retry_after is None else error.retry_after
            self._closed_until = max(self._closed_until, self._clock.now() + error.retry_after)
        raise error

    def _must_be_on(self) -> None:
        if not self._on:
            raise Permanent(
                f"connection {self._connection} has the Actions service disabled;"
                f" set github.{self._connection}.actions_service to true"
            )


def _headers(token: str) -> dict[str, str]:
    return {"authorization": f"Bearer {token}", "accept": "application/json", "content-type": "application/json"}


def _decode(response: HttpResponse, shape: type[T]) -> T:
    try:
        return msgspec.json.decode(json_bytes(response), type=shape)
    except (msgspec.DecodeError, UnicodeDecodeError):
        raise _invalid_response("decoding JSON", response) from None


def _invalid_response(what: str, response: HttpResponse) -> Transient:
    message = f"Actions service, {what}: invalid response (request {request_id(response)})"
    return Transient(message, cause=UnknownCause.UNREADABLE)
