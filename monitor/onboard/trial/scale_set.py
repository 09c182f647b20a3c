"""A scale set without runners, for a trial: it listens as ARC does, and accepts the jobs that GitHub offers to it.

The requests are those of GitHub's own client (``actions/scaleset``).
"""

from typing import Any, TypeVar
from urllib.parse import urlsplit

import msgspec

from monitor.model.errors import Permanent, Transient, Unreachable
from monitor.model.ports import Clock
from monitor.observe.github.api.actions_service import Registration
from monitor.observe.github.api.responses import error_of, json_bytes
from monitor.system.http import HttpClient, HttpResponse

_SCALE_SETS = "_apis/runtime/runnerscalesets"
_VERSION = {"api-version": "6.0-preview"}
_CAPACITY = "1"
"""Jobs that it claims to have room for, as ``maxRunners: 1`` would."""

_POLL_TIMEOUT = 10.0
"""Seconds after which a long poll is abandoned. A missed message is redelivered until it is acknowledged."""

T = TypeVar("T")


class _ScaleSet(msgspec.Struct):
    id: int
    name: str


class _ScaleSets(msgspec.Struct):
    value: list[_ScaleSet]


class _Session(msgspec.Struct, rename="camel"):
    session_id: str
    message_queue_url: str
    message_queue_access_token: str

    def __repr__(self) -> str:
        return "_Session()"


class _Message(msgspec.Struct, rename="camel"):
    message_id: int
    body: str = ""


class _JobMessage(msgspec.Struct, rename="camel"):
    message_type: str
    workflow_run_id: int = 0
    runner_request_id: int = 0


class ScratchScaleSet:
    """Creates, polls and deletes one scale set. Its methods raise MonitorError.

    Attributes:
        assigned: when GitHub first assigned a job of a workflow run to it, by the run's id.
    """

    def __init__(self, name: str, group_id: int, registration: Registration, clock: Clock) -> None:
        self._name = name
        self._group_id = group_id
        self._registration = registration
        self._clock = clock
        self._session: _Session | None = None
        self._queue: HttpClient | None = None
        self._last_message = 0
        self._id = 0
        self.assigned: dict[int, float] = {}

    async def create(self) -> None:
        """Create the scale set, and open its session."""
        labels = [{"type": "System", "name": self._name}]
        body = {"name": self._name, "runnerGroupId": self._group_id, "labels": labels, "RunnerSetting": {}}
        created = _decode(await self._send("POST", _SCALE_SETS, body), _ScaleSet)
        self._id = created.id
        opened = await self._send("POST", f"{_SCALE_SETS}/{created.id}/sessions", {"ownerName": self._name})
        self._session = _decode(opened, _Session)
        service = (await self._registration.admin(fresh=True)).http
        queue, own = urlsplit(self._session.message_queue_url), urlsplit(service.base_url)
        if queue.scheme != "https" and (queue.scheme, queue.netloc) != (own.scheme, own.netloc):
            raise Permanent("refusing to send a token to GitHub's message queue: not an https URL")
        self._queue = service.elsewhere(f"{queue.scheme}://{queue.netloc}")

    async def poll(self) -> None:
        """Read the next message, if one comes soon, accept its jobs, and add the runs to ``assigned``."""
        if self._session is None or self._queue is None:
            return
        url = urlsplit(self._session.message_queue_url)
        headers = {
            "authorization": f"Bearer {self._session.message_queue_access_token}",
            "accept": "application/json; api-version=6.0-preview",
            "x-scalesetmaxcapacity": _CAPACITY,
        }
        query = "&".join(filter(None, (url.query, f"lastMessageId={self._last_message}" * bool(self._last_message))))
        try:
            response = await self._queue.request(
                "GET", url._replace(query=query).geturl(), headers=headers, timeout=_POLL_TIMEOUT
            )
        except Unreachable:
            return
        if self._checked("reading the message queue", response).status != 200:
            return
        message = _decode(response, _Message)
        jobs = _parsed(message.body.encode() or b"[]", list[_JobMessage])
        for job in jobs:
            if job.message_type == "JobAssigned":
                self.assigned.setdefault(job.workflow_run_id, self._clock.now())
        if available := [job.runner_request_id for job in jobs if job.message_type == "JobAvailable"]:
            token = self._session.message_queue_access_token
            await self._send("POST", f"{_SCALE_SETS}/{self._id}/acquirejobs", available, token=token)
        self._last_message = message.message_id
        acknowledge = url._replace(path=f"{url.path}/{message.message_id}").geturl()
        self._checked("acknowledging a message", await self._queue.request("DELETE", acknowledge, headers=headers))

    async def delete(self) -> None:
        """Delete the scale set if it exists. It is found by name, as the create response may have been lost."""
        if self._queue is not None:
            await self._queue.close()
        listed = await self._send("GET", _SCALE_SETS, None, {"runnerGroupId": self._group_id, "name": self._name})
        for found in _decode(listed, _ScaleSets).value:
            if found.name != self._name:
                continue
            try:
                if self._session is not None:
                    await self._send("DELETE", f"{_SCALE_SETS}/{found.id}/sessions/{self._session.session_id}", None)
            finally:
                await self._send("DELETE", f"{_SCALE_SETS}/{found.id}", None)

    async def _send(
        self, method: str, path: str, body: object, params: dict[str, Any] | None = None, *, token: str = ""
    ) -> HttpResponse:
        admin = await self._registration.admin(fresh=True)
        headers = {"authorization": f"Bearer {token or admin.token}", "accept": "application/json"}
        response = await admin.http.request(method, path, headers=headers, params=(params or {}) | _VERSION, json=body)
        return self._checked(f"{method} scratch scale set", response)

    def _checked(self, what: str, response: HttpResponse) -> HttpResponse:
        if error := error_of(response, f"Actions service, {what}", github_now=self._clock.now()):
            raise error
        return response


def _decode(response: HttpResponse, shape: type[T]) -> T:
    return _parsed(json_bytes(response), shape)


def _parsed(content: bytes, shape: type[T]) -> T:
    try:
        return msgspec.json.decode(content, type=shape)
    except (msgspec.DecodeError, UnicodeDecodeError):
        raise Transient("invalid response from the Actions service") from None
