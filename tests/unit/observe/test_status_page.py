import json
from collections.abc import Mapping

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from starlette.requests import Request
from starlette.responses import Response
from support.clock import FakeClock

from monitor.model.github import ServiceStatus
from monitor.model.ports import StatusProbe
from monitor.model.settings import StatusPageAccess
from monitor.model.signal import Answer, Path, UnknownCause
from monitor.observe.status_page import StatusPageProbe
from monitor.system.http import HttpClient

pytestmark = pytest.mark.anyio

NOW = 1_790_000_000.0
WORDS = ["components", "incidents", "id", "name", "status", "br0l2tvcx85d", "Actions"]


class Page:
    """A status page, called in process."""

    def __init__(self, body: object, status: int = 200) -> None:
        self.body = body
        self.status = status
        self.error: Exception | None = None
        self.headers: dict[str, str] = {}
        self.conditions: list[str | None] = []

    async def __call__(self, scope, receive, send) -> None:  # type: ignore[no-untyped-def]
        request = Request(scope, receive)
        assert request.url.path == "/api/v2/summary.json"
        self.conditions.append(request.headers.get("if-none-match"))
        if self.error is not None:
            raise self.error
        raw = self.body if isinstance(self.body, bytes) else json.dumps(self.body).encode()
        etag = f'"{hash(raw)}"'
        same = request.headers.get("if-none-match") == etag
        response = Response(b"" if same else raw, 304 if same else self.status, {"etag": etag, **self.headers})
        await response(scope, receive, send)


def summary(states: Mapping[str, str] | None = None, incidents: object = ()) -> dict[str, object]:
    """Return a summary as the page serves it, including its placeholder component."""
    statuses = {"Actions": "operational", "API Requests": "operational", "Pages": "operational"} | dict(states or {})
    known = {"Actions": "br0l2tvcx85d", "API Requests": "brv1bkgrwx7q", "Pages": "vg70hn9s2tyj"}
    components = [
        {"id": known[name], "name": name, "status": state, "group_id": None} for name, state in statuses.items()
    ]
    components.append({"id": "0l2p9nhqnxpd", "name": "Visit www.githubstatus.com for more information", "status": "x"})
    return {"page": {}, "status": {"indicator": "none"}, "components": components, "incidents": incidents}


def probe(page: Page, *components: str) -> StatusPageProbe:
    access = StatusPageAccess(components=components or StatusPageAccess().components)
    return StatusPageProbe(access, HttpClient(access.url, timeout=5, app=page), FakeClock(NOW))


async def test_healthy_github_is_ok() -> None:
    looks: StatusProbe = probe(Page(summary({"Pages": "major_outage"})))
    seen = await looks.poll()
    assert (seen.at, seen.signal.path, seen.signal.answer) == (NOW, Path.STATUS, Answer.OK)
    assert seen.components == {"Actions": ServiceStatus.OPERATIONAL, "API Requests": ServiceStatus.OPERATIONAL}
    assert seen.incidents == ()
    await looks.close()


@pytest.mark.parametrize("components", [("br0l2tvcx85d",), ("Actions",), ("actions",)])
async def test_components_are_matched_by_id_or_name(components: tuple[str, ...]) -> None:
    seen = await probe(Page(summary()), *components).poll()
    assert seen.components == {"Actions": ServiceStatus.OPERATIONAL}


@pytest.mark.parametrize("state", ServiceStatus)
async def test_readable_page_is_ok_whatever_the_status(state: ServiceStatus) -> None:
    seen = await probe(Page(summary({"Actions": state.value}))).poll()
    assert seen.signal.answer is Answer.OK
    assert seen.components["Actions"] is state
    assert f"Actions: {state}" in seen.signal.detail


async def test_only_incidents_that_touch_a_watched_component_count() -> None:
    actions = {"id": "br0l2tvcx85d", "name": "Actions", "status": "operational"}
    pages = {"id": "vg70hn9s2tyj", "name": "Pages", "status": "operational"}
    incidents = [
        {"name": "Delays in Actions", "status": "investigating", "impact": "minor", "components": [pages, actions]},
        {"name": "Pages are slow", "status": "identified", "components": [pages]},
        {"name": "Something", "status": "identified"},
        {"name": "Incident with ACTIONS"},
    ]
    seen = await probe(Page(summary(incidents=incidents))).poll()
    assert seen.incidents == ("Delays in Actions (minor; investigating; Actions)", "Incident with ACTIONS")


async def test_an_unchanged_page_is_not_sent_again() -> None:
    page = Page(summary())
    looks = probe(page)
    first, second = await looks.poll(), await looks.poll()
    assert first == second
    assert page.conditions[0] is None
    assert page.conditions[1]
    page.body = summary({"Actions": "major_outage"})
    assert (await looks.poll()).components["Actions"] is ServiceStatus.MAJOR_OUTAGE


@pytest.mark.parametrize(
    ("page", "words"),
    [
        (Page(summary(), 500), "HTTP 500"),
        (Page(summary(), 403), "HTTP 403"),
        (Page(b"<html>"), "invalid response"),
        (Page({"components": "none"}), "invalid response"),
        (Page({"components": []}), "not found"),
        (Page(b'{"components": [{"id": 7}]}'), "invalid response"),
        (Page(json.dumps(summary()).encode()[:200]), "invalid response"),
    ],
)
async def test_a_page_that_cannot_be_read_is_unknown(page: Page, words: str) -> None:
    seen = await probe(page).poll()
    assert (seen.signal.answer, seen.signal.cause) == (Answer.UNKNOWN, UnknownCause.UNREADABLE)
    assert words in seen.signal.detail
    assert seen.components == {}


async def test_unknown_value_does_not_affect_the_others() -> None:
    seen = await probe(Page(summary({"Actions": "on\nfire", "API Requests": "major_outage"}))).poll()
    assert (seen.signal.answer, seen.signal.cause) == (Answer.OK, UnknownCause.NONE)
    assert "unrecognized status 'on fire' for Actions" in seen.signal.detail
    assert seen.components == {"API Requests": ServiceStatus.MAJOR_OUTAGE}


async def test_unrecognised_status_does_not_count_as_operational() -> None:
    seen = await probe(Page(summary({"Actions": "on fire"}))).poll()
    assert (seen.signal.answer, seen.signal.cause) == (Answer.UNKNOWN, UnknownCause.UNREADABLE)
    assert seen.components == {"API Requests": ServiceStatus.OPERATIONAL}


async def test_missing_component_is_reported_with_the_available_ones() -> None:
    seen = await probe(Page(summary()), "Runners", "Actions").poll()
    assert seen.signal.answer is Answer.UNKNOWN
    assert "component runners not found (available: Actions, API Requests, Pages" in seen.signal.detail
    assert seen.components == {"Actions": ServiceStatus.OPERATIONAL}


async def test_a_tenants_own_page_has_the_same_components_under_other_ids() -> None:
    components = [{"id": "eu1", "name": "Actions", "status": "partial_outage"},
                  {"id": "eu2", "name": "API Requests", "status": "operational"}]  # fmt: skip
    seen = await probe(Page({"components": components})).poll()
    assert seen.signal.answer is Answer.OK
    assert seen.components == {"Actions": ServiceStatus.PARTIAL_OUTAGE, "API Requests": ServiceStatus.OPERATIONAL}


async def test_worse_of_two_components_with_the_same_name_counts() -> None:
    components = [{"id": str(n), "name": "Actions", "status": state}
                  for n, state in enumerate(["operational", "major_outage", "degraded_performance"])]  # fmt: skip
    seen = await probe(Page({"components": components}), "actions").poll()
    assert seen.components == {"Actions": ServiceStatus.MAJOR_OUTAGE}


@pytest.mark.parametrize(("age", "answer"), [("9", Answer.OK), ("600", Answer.UNKNOWN), ("soon", Answer.OK)])
async def test_old_cached_response_is_stale(age: str, answer: Answer) -> None:
    page = Page(summary())
    page.headers["age"] = age
    seen = await probe(page).poll()
    assert seen.signal.answer is answer
    assert seen.signal.cause is (UnknownCause.NONE if answer is Answer.OK else UnknownCause.STALE)


JSON = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=20),
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.sampled_from(WORDS), inner, max_size=5),
    max_leaves=20,
)


@given(body=st.binary(max_size=100) | JSON)
@settings(max_examples=60, deadline=None)
async def test_arbitrary_response_does_not_crash_the_probe(body: object) -> None:
    seen = await probe(Page(body)).poll()
    assert seen.signal.detail.isprintable()


async def test_unreachable_page_leaves_github_unknown() -> None:
    page = Page(summary())
    looks = probe(page)
    await looks.poll()
    page.error = ConnectionRefusedError()
    seen = await looks.poll()
    assert seen.signal.answer is Answer.UNKNOWN
    assert seen.components == {}
    page.error = None
    assert (await looks.poll()).signal.answer is Answer.OK
