"""Malformed responses still produce an observation, with a one-line reason for each gap."""

import json
from typing import Any

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from support.github.scripted import GROUPS, TOKEN, Answer, bench, group, groups, pool, reply, repositories, runner

from monitor.model.github import GitHubObservation
from monitor.model.signal import Answer as SignalAnswer
from monitor.model.signal import UnknownCause
from monitor.observe.github.probe import RestProbe

pytestmark = pytest.mark.anyio

Json = dict[str, Any]

WHOLE: dict[str, Json] = {
    GROUPS: groups(group(2, "eu")),
    f"{GROUPS}/2/repositories": {"total_count": 1, "repositories": repositories(5)},
    f"{GROUPS}/2/runners": {"total_count": 1, "runners": [runner(1)]},
    "/repos/acme/web/actions/runs": {
        "total_count": 1,
        "workflow_runs": [{"id": 7, "created_at": "2026-01-01T00:00:00Z", "status": "queued"}],
    },
    "/repos/acme/web/actions/runs/7/jobs": {
        "total_count": 1,
        "jobs": [
            {"id": 8, "status": "queued", "created_at": "2026-01-01T00:00:00Z", "labels": ["arc-linux"],
             "html_url": "https://github.com/acme/web/job/8"},
        ],
    },
}  # fmt: skip
PARTS = {
    f"{GROUPS}/2/repositories": "repositories",
    f"{GROUPS}/2/runners": "runners",
    "/repos/acme/web/actions/runs": "queue",
    "/repos/acme/web/actions/runs/7/jobs": "queue",
}


def odd(path: str, answer: Answer) -> RestProbe:
    """A probe of a GitHub that responds correctly except on this path."""
    scene = bench(sentinels=("web",))
    for where, body in WHOLE.items():
        scene.github.on(f"GET {where}", reply(body))
    scene.github.on(f"GET {path}", answer)
    return scene.probe(pool("eu"))


def sane(seen: GitHubObservation) -> None:
    """Assert the invariants of every observation, whatever the response was."""
    lines = [seen.signal.detail, *(gap.reason for gap in seen.gaps)]
    assert all(line.isprintable() and TOKEN not in line and len(line) < 1000 for line in lines)
    missing = {gap.part for gap in seen.gaps}
    assert (seen.runners is None) == ("runners" in missing)
    assert (seen.queue is None) == ("queue" in missing)
    if seen.groups is None:
        assert "groups" in missing
    else:
        unread = any(one.repositories is None for name, one in seen.groups.items() if name == "eu")
        assert not unread or "repositories" in missing


async def test_valid_responses_are_accepted() -> None:
    seen = await odd("/nothing", reply({})).poll()
    assert (seen.gaps, seen.signal.answer) == ((), SignalAnswer.OK)
    sane(seen)


HTML = b"<!DOCTYPE html><html><head><title>Unicorn! &middot; GitHub</title></head></html>"


@pytest.mark.parametrize(
    "body",
    [
        pytest.param(HTML, id="html"),
        pytest.param(b"", id="nothing"),
        pytest.param(b"null", id="null"),
        pytest.param(b"[]", id="list"),
        pytest.param(b'{"total_count": 1, "runn', id="truncated"),
        pytest.param(b"\xff\xfe\x00", id="bytes"),
        pytest.param(b"[" * 100_000, id="deep"),
        pytest.param(b'{"total_count": "one"}', id="wrong type"),
        pytest.param(b'{"total_count": 1e400, "workflow_runs": [], "jobs": []}', id="infinity"),
    ],
)
@pytest.mark.parametrize("path", [GROUPS, *PARTS])
async def test_invalid_response_only_leaves_a_gap(path: str, body: bytes) -> None:
    seen = await odd(path, reply(body)).poll()
    sane(seen)
    if path == GROUPS:
        assert (seen.signal.answer, seen.signal.cause) == (SignalAnswer.UNKNOWN, UnknownCause.UNREADABLE)
    else:
        assert seen.signal.answer is SignalAnswer.OK
        assert [(gap.part, gap.cause) for gap in seen.gaps] == [(PARTS[path], UnknownCause.UNREADABLE)]
        assert "(request REQ:" in seen.gaps[0].reason


@pytest.mark.parametrize("path", [GROUPS, *PARTS])
async def test_a_redirect_to_another_host_is_not_followed(path: str) -> None:
    seen = await odd(path, reply(b"", 302, location="https://evil.example/steal")).poll()
    sane(seen)
    assert "302" in (seen.signal.detail if path == GROUPS else seen.gaps[0].reason)


async def test_names_in_a_gap_are_printable_and_bounded() -> None:
    payload = groups(group(2, "eu"), group(3, "\x1b[31mred\u202e\n" + "x" * 5000, "brand-new"))
    seen = await odd(GROUPS, reply(payload)).poll()
    assert seen.groups is not None
    assert set(seen.groups) == {"eu"}
    (gap,) = [gap for gap in seen.gaps if gap.part == "groups"]
    assert gap.reason.isprintable()
    assert len(gap.reason) < 400


VALUES: st.SearchStrategy[Any] = (
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=8) | st.just([]) | st.just({})
)


def _spots(value: Any, at: tuple[Any, ...] = ()) -> list[tuple[Any, ...]]:
    inner = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    return [at, *(spot for key, one in inner for spot in _spots(one, (*at, key)))]


@st.composite
def spoilt(draw: st.DrawFn) -> tuple[str, bytes]:
    """One path, and its response with one value replaced or omitted."""
    path = draw(st.sampled_from(sorted(WHOLE)))
    body = json.loads(json.dumps(WHOLE[path]))
    *way, last = draw(st.sampled_from(_spots(body)[1:]))
    place = body
    for step in way:
        place = place[step]
    if draw(st.booleans()):
        place[last] = draw(VALUES)
    else:
        del place[last]
    return path, json.dumps(body).encode()


@pytest.mark.full
@given(spoilt())
@settings(max_examples=60, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
async def test_corrupted_response_does_not_crash_a_poll(case: tuple[str, bytes]) -> None:
    path, body = case
    sane(await odd(path, reply(body)).poll())


@given(path=st.sampled_from(sorted(WHOLE)), body=st.binary(max_size=60), status=st.sampled_from([200, 206, 400, 500]))
@settings(max_examples=30, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
async def test_arbitrary_bytes_do_not_crash_a_poll(path: str, body: bytes, status: int) -> None:
    sane(await odd(path, reply(body, status)).poll())
