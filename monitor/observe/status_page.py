"""Read GitHub's status page (Atlassian Statuspage), which runs on a separate host."""

from collections.abc import Iterable, Mapping

import msgspec

from monitor.model.errors import MonitorError
from monitor.model.github import ServiceStatus, StatusObservation
from monitor.model.ports import Clock
from monitor.model.settings import StatusPageAccess
from monitor.model.signal import Answer, Path, Signal, UnknownCause
from monitor.observe.github.api.responses import number
from monitor.system.http import HttpClient, HttpResponse
from monitor.system.log import clean

STALE_AFTER = 600.0
"""Seconds after which a cached response counts as outdated (``Age``, RFC 9111 5.1)."""

MAX_INCIDENTS = 20

_SUMMARY = "/api/v2/summary.json"
_SHOWN = 12

_NAMES = {"br0l2tvcx85d": "actions", "brv1bkgrwx7q": "api requests"}
"""Names that www.githubstatus.com uses for the components watched by default.

The page of a ghe.com tenant may have other ids for them.
"""

_SEVERITY = tuple(ServiceStatus)


class _Component(msgspec.Struct, frozen=True):
    id: str
    name: str
    status: str = ""


class _Incident(msgspec.Struct, frozen=True):
    name: str
    status: str = ""
    impact: str = ""
    components: list[_Component] = []


class _Summary(msgspec.Struct, frozen=True):
    components: list[_Component]
    incidents: list[_Incident] = []


class StatusPageProbe:
    """Implements ``ports.StatusProbe``.

    The signal is OK if the page was read completely; GitHub's state is in the components and incidents. An unreadable
    page is no evidence of GitHub's state, so it is always UNKNOWN, never BAD or UNREACHABLE. The signal is also UNKNOWN
    if a watched component is missing or has an unknown state, unless the page reports trouble with another one.
    Incidents are declared late, often a quarter of an hour after users see failures, so a green page proves little.
    """

    def __init__(self, access: StatusPageAccess, http: HttpClient, clock: Clock) -> None:
        self._watched = tuple(dict.fromkeys(name.casefold() for name in access.components))
        self._http = http
        self._clock = clock
        self._etag = ""
        self._summary: _Summary | None = None

    async def poll(self) -> StatusObservation:
        """Poll once."""
        at = self._clock.now()
        try:
            response = await self._http.request("GET", _SUMMARY, headers=self._condition())
            summary = self._read(response)
        except MonitorError as error:
            return self._unknown(at, str(error))
        except ValueError as error:
            return self._unknown(at, f"GET {_SUMMARY}: {error}")
        kept = number(response.headers.get("age"))
        if kept is not None and kept >= STALE_AFTER:
            return self._unknown(at, f"GET {_SUMMARY}: stale response, cached {kept:.0f}s ago", UnknownCause.STALE)
        watched, problems = self._find(summary)
        components = _states(watched, problems)
        detail = "; ".join([*problems, *(f"{name}: {state}" for name, state in components.items())])
        took = self._clock.now() - at
        answer, cause = Answer.OK, UnknownCause.NONE
        if problems and all(state is ServiceStatus.OPERATIONAL for state in components.values()):
            answer, cause = Answer.UNKNOWN, UnknownCause.UNREADABLE
        signal = Signal(Path.STATUS, answer, at, detail, cause, took)
        return StatusObservation(at, signal, components, _incidents(summary, watched))

    async def close(self) -> None:
        """Close the connections."""
        await self._http.close()

    def _condition(self) -> dict[str, str]:
        return {"if-none-match": self._etag} if self._summary is not None and self._etag else {}

    def _read(self, response: HttpResponse) -> _Summary:
        """Return the page's summary; raise ValueError with a one-line reason if the response is invalid."""
        if response.status == 304 and self._summary is not None:
            return self._summary
        if response.status != 200:
            raise ValueError(f"HTTP {response.status}")
        try:
            summary = msgspec.json.decode(response.body, type=_Summary)
        except (msgspec.DecodeError, UnicodeDecodeError):
            raise ValueError("invalid response") from None
        self._summary, self._etag = summary, response.headers.get("etag", "")
        return summary

    def _find(self, summary: _Summary) -> tuple[list[_Component], list[str]]:
        """Return the watched components, and a line for each that the page does not have."""
        found: dict[str, _Component] = {}
        problems: list[str] = []
        for key in self._watched:
            named = [one for one in summary.components if key in _keys(one)]
            if not named and key in _NAMES:
                named = [one for one in summary.components if one.name.casefold() == _NAMES[key]]
            if not named:
                available = ", ".join(clean(one.name) for one in summary.components[:_SHOWN])
                problems.append(f"component {key} not found" + (f" (available: {available})" if available else ""))
            found |= {one.id: one for one in named}
        return list(found.values()), problems

    def _unknown(self, at: float, detail: str, cause: UnknownCause = UnknownCause.UNREADABLE) -> StatusObservation:
        took = self._clock.now() - at
        return StatusObservation(at, Signal(Path.STATUS, Answer.UNKNOWN, at, detail, cause, took))


def _states(watched: Iterable[_Component], problems: list[str]) -> Mapping[str, ServiceStatus]:
    """Return states by name; if two components share a name, the worse one. Unknown states go to ``problems``."""
    states: dict[str, ServiceStatus] = {}
    for component in watched:
        name = clean(component.name)
        try:
            state = ServiceStatus(component.status)
        except ValueError:
            problems.append(f"unrecognized status {clean(component.status)!r} for {name}")
            continue
        states[name] = max(state, states.get(name, state), key=_SEVERITY.index)
    return states


def _incidents(summary: _Summary, watched: Iterable[_Component]) -> tuple[str, ...]:
    """Return unresolved incidents (a summary lists no others) that concern a watched component, as text.

    An incident without components counts if its title contains the name of a watched one.
    """
    ids = {one.id for one in watched}
    names = {one.name.casefold() for one in watched}
    found = []
    for incident in summary.incidents:
        named = [one for one in incident.components if one.id in ids]
        titled = not incident.components and any(name in incident.name.casefold() for name in names)
        if named or titled:
            details = [
                word for word in (incident.impact, incident.status, ", ".join(one.name for one in named)) if word
            ]
            found.append(clean(f"{incident.name} ({'; '.join(details)})" if details else incident.name))
    return tuple(found[:MAX_INCIDENTS])


def _keys(component: _Component) -> Iterable[str]:
    """Return the names by which the configuration can refer to a component: id and display name."""
    return (component.id.casefold(), component.name.casefold())
