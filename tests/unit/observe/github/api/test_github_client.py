import asyncio
import traceback
from itertools import pairwise
from pathlib import Path

import msgspec
import pytest
import structlog
from support.github.scripted import GROUPS, PRIMARY, SECONDARY, TOKEN, ScriptedClient, bench, group, reply

from monitor.model.errors import Conflict, MonitorError, NotFound, Permanent, Transient, Unauthorised, Unreachable
from monitor.model.settings import GitHubAccess
from monitor.model.signal import UnknownCause
from monitor.model.urls import GitHubUrl
from monitor.observe.github.api.schemas import GroupShape

pytestmark = pytest.mark.anyio


async def test_a_request_carries_the_headers_that_github_asks_for(scene: ScriptedClient) -> None:
    scene.github.on("GET /meta", reply({"hooks": []}))
    answer = await scene.client.get("/meta", {"a": 1})
    assert answer.data == {"hooks": []}
    assert (answer.status, answer.from_cache, answer.request_id, answer.at) == (200, False, "REQ:1", scene.clock.at)
    (seen,) = scene.github.seen
    assert seen.headers["accept"] == "application/vnd.github+json"
    assert seen.headers["x-github-api-version"] == "2022-11-28"
    assert seen.headers["user-agent"].startswith("arc-monitor/")
    assert seen.token == TOKEN
    assert seen.query == {"a": "1"}


@pytest.mark.parametrize(
    ("url", "host", "path"),
    [
        ("https://github.com/acme", "api.github.com", "/meta"),
        ("https://tenant.ghe.com/acme", "api.tenant.ghe.com", "/meta"),
        ("https://ghes.example.test/acme", "ghes.example.test", "/api/v3/meta"),
    ],
)
async def test_every_kind_of_github_has_its_own_base(url: str, host: str, path: str) -> None:
    scene = bench(url=url)
    scene.github.on(f"GET {path}", reply({}))
    await scene.client.get("/meta")
    assert (scene.github.seen[0].headers["host"], scene.github.seen[0].path) == (host, path)


# Errors

PERMISSION = {"message": "Resource not accessible by integration"}

SHAPES: list[tuple[str, object, int, dict[str, str], type[MonitorError], UnknownCause | None, float | None, str]] = [
    ("bad credentials", {"message": "Bad credentials"}, 401, {}, Unauthorised, None, None, "Bad credentials"),
    ("permission", PERMISSION, 403, {"x_accepted_github_permissions": "organization_self_hosted_runners=write",
     "x_ratelimit_remaining": "4000"}, Unauthorised, None, None, "requires organization_self_hosted_runners=write"),
    ("single sign-on", {"message": "Protected by SAML"}, 403, {"x_github_sso": "required; url=https://x"},
     Unauthorised, None, None, "single sign-on"),
    ("allow list", {"message": "acme has an IP allow list enabled"}, 403, {}, Unauthorised, None, None, "IP allow"),
    ("hidden", {"message": "Not Found"}, 404, {}, NotFound, None, None, "lack access"),
    ("conflict", {"message": "Already exists"}, 409, {}, Conflict, None, None, "Already exists"),
    ("moved away", {"message": "Moved"}, 302, {"location": "https://elsewhere.test/"}, Permanent, None, None, "302"),
    ("bad version", {"message": "Unsupported version"}, 400, {}, Permanent, None, None, "Unsupported version"),
    ("too large", {"message": "Payload Too Large"}, 413, {}, Permanent, None, None, "Payload"),
    ("invalid", {"message": "Validation Failed", "errors": [{"code": "already_exists", "field": "name"}, "other"]},
     422, {}, Permanent, None, None, "Validation Failed; already_exists name; other"),
    ("primary limit", PRIMARY, 403, {"x_ratelimit_remaining": "0", "x_ratelimit_reset": "1790000100"},
     Transient, UnknownCause.RATE_LIMITED, 100.0, "rate limit"),
    ("secondary limit", SECONDARY, 403, {"retry_after": "60"}, Transient, UnknownCause.RATE_LIMITED, 60.0, "secondary"),
    ("secondary limit, no header", SECONDARY, 403, {}, Transient, UnknownCause.RATE_LIMITED, 60.0, "secondary"),
    ("429", {"message": "Slow"}, 429, {"retry_after": "7"}, Transient, UnknownCause.RATE_LIMITED, 7.0, "Slow"),
    ("server error", {"message": "Server Error"}, 500, {}, Transient, UnknownCause.SERVER_ERROR, None, "Server Error"),
    ("unicorn", b"<html>Unicorn!</html>", 502, {}, Transient, UnknownCause.SERVER_ERROR, None, "non-JSON"),
    ("cut at ten seconds", b"", 504, {}, Transient, UnknownCause.SERVER_ERROR, None, "504"),
    ("html that says 200", b"<html>log in</html>", 200, {}, Transient, UnknownCause.UNREADABLE, None, "invalid"),
    ("truncated", b'{"total_count": 1, "runner_gro', 200, {}, Transient, UnknownCause.UNREADABLE, None, "invalid"),
    ("no utf-8", b'{"a": "\xff"}', 200, {}, Transient, UnknownCause.UNREADABLE, None, "invalid response"),
    ("a list of errors", [1, 2], 500, {}, Transient, UnknownCause.SERVER_ERROR, None, "unexpected response"),
]  # fmt: skip


@pytest.mark.parametrize("case", SHAPES, ids=[case[0] for case in SHAPES])
async def test_error_includes_the_fix(
    scene: ScriptedClient,
    case: tuple[str, object, int, dict[str, str], type[MonitorError], UnknownCause | None, float | None, str],
) -> None:
    _, body, status, headers, kind, cause, retry_after, words = case
    scene.github.on(f"GET {GROUPS}", reply(body, status, **headers))
    with pytest.raises(MonitorError) as caught:
        await scene.client.get(GROUPS)
    error = caught.value
    assert type(error) is kind
    assert words in str(error)
    assert "REQ:" in str(error)
    assert GROUPS in str(error)
    assert "\n" not in str(error)
    if isinstance(error, Transient):
        assert error.cause is cause
        assert error.retry_after == (pytest.approx(retry_after, abs=1) if retry_after else None)


@pytest.mark.parametrize("error", [ConnectionRefusedError(), TimeoutError(), OSError()])
async def test_host_that_does_not_respond_is_unreachable(scene: ScriptedClient, error: Exception) -> None:
    scene.github.on("GET /meta", error)
    with pytest.raises(Unreachable):
        await scene.client.get("/meta")


async def test_reads_are_not_tried_again_on_a_server_error(scene: ScriptedClient) -> None:
    scene.github.on("GET /meta", reply({}, 503), reply({}))
    with pytest.raises(Transient):
        await scene.client.get("/meta")
    assert len(scene.github.seen) == 1


# Tokens


async def test_a_refused_token_is_renewed_once(tmp_path: Path) -> None:
    path = tmp_path / "token"
    path.write_text("ghp_old")
    scene = bench(access=GitHubAccess("main", GitHubUrl.parse("https://github.com/acme"), token_file=str(path)))

    def refuse_and_rotate(request: object) -> object:
        path.write_text("ghp_new")
        return reply({"message": "Bad credentials"}, 401)(request)  # type: ignore[arg-type]

    scene.github.on("GET /meta", refuse_and_rotate, reply({"fine": True}))  # type: ignore[arg-type]
    assert (await scene.client.get("/meta")).data == {"fine": True}
    assert [seen.token for seen in scene.github.seen] == ["ghp_old", "ghp_new"]


async def test_a_token_that_stays_refused_is_not_tried_again(scene: ScriptedClient) -> None:
    scene.github.on("GET /meta", reply({"message": "Bad credentials"}, 401))
    with pytest.raises(Unauthorised):
        await scene.client.get("/meta")
    assert len(scene.github.seen) == 1


async def test_no_secret_is_in_any_error_or_repr(scene: ScriptedClient) -> None:
    echo = {"message": f"token {TOKEN} of Bearer {TOKEN} is bad", "errors": [TOKEN]}
    scene.github.on("GET /meta", reply(echo, 422))
    with pytest.raises(Permanent) as caught:
        await scene.client.get("/meta")
    exposed = "".join(traceback.format_exception(caught.value)) + repr(scene.client) + repr(vars(scene.client))
    assert TOKEN not in exposed


async def test_a_token_with_a_line_break_is_refused_and_not_shown(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ARC_TEST_TOKEN", "ghp_first\nghp_second")
    scene = bench()
    with pytest.raises(Unauthorised) as caught:
        await scene.client.get("/meta")
    assert "ghp_" not in str(caught.value)
    assert "ARC_TEST_TOKEN" in str(caught.value)
    assert scene.github.seen == []


async def test_api_version_sunset_is_logged_once(scene: ScriptedClient) -> None:
    scene.github.on("GET /meta", reply({}, sunset="Fri, 10 Mar 2028 00:00:00 GMT"))
    with structlog.testing.capture_logs() as logged:
        await scene.client.get("/meta")
        await scene.client.get("/meta")
    assert [line["on"] for line in logged if "API version" in line["event"]] == ["2028-03-10"]
    assert scene.client.api_ends_at == 1_836_259_200.0


async def test_retired_api_version_error_includes_the_fix(scene: ScriptedClient) -> None:
    scene.github.on("GET /meta", reply({"message": "Gone"}, 410))
    with pytest.raises(Permanent, match="API version 2022-11-28, upgrade arc-monitor"):
        await scene.client.get("/meta")


async def test_the_skew_is_our_clock_minus_githubs(scene: ScriptedClient) -> None:
    scene.github.skew = 40.0
    scene.github.on("GET /meta", reply({}))
    await scene.client.get("/meta")
    assert scene.client.skew == pytest.approx(40, abs=0.51)


# Writes


async def test_a_write_returns_githubs_request_id_and_is_counted(scene: ScriptedClient) -> None:
    scene.github.on("PATCH /x", reply({"id": 2}))
    assert await scene.client.send("PATCH", "/x", {"name": "eu"}) == "REQ:1"
    assert scene.github.seen[0].body == {"name": "eu"}
    assert scene.client.counters.mutations == 1


async def test_writes_go_one_at_a_time_a_second_apart(scene: ScriptedClient) -> None:
    scene.github.on("PUT /x", reply(None, 204))
    await asyncio.gather(*(scene.client.send("PUT", "/x", {}) for _ in range(3)))
    times = [seen.at for seen in scene.github.seen]
    assert [after - before for before, after in pairwise(times)] == [1.0, 1.0]
    scene.clock.at += 5
    await scene.client.send("PUT", "/x", {})
    assert scene.clock.slept == [1.0, 1.0]


@pytest.mark.parametrize("answer", [reply({}, 500), reply({}, 409), ConnectionResetError(), TimeoutError()])
async def test_a_write_is_never_sent_twice(scene: ScriptedClient, answer: Exception) -> None:
    scene.github.on("PUT /x", answer, reply(None, 204))
    with pytest.raises((Transient, Conflict)):
        await scene.client.send("PUT", "/x", {})
    assert len(scene.github.seen) == 1


async def test_write_past_its_deadline_is_not_sent(scene: ScriptedClient) -> None:
    scene.github.on("PUT /x", reply(None, 204))
    results = await asyncio.gather(*(scene.client.send("PUT", "/x", {}) for _ in range(12)), return_exceptions=True)
    late = [error for error in results if isinstance(error, Transient)]
    assert len(scene.github.seen) == 12 - len(late)
    assert len(late) == 4
    assert all("not sent" in str(error) for error in late)


async def test_a_write_with_a_refused_token_fetches_a_new_one_for_the_next(tmp_path: Path) -> None:
    path = tmp_path / "token"
    path.write_text("ghp_old")
    scene = bench(access=GitHubAccess("main", GitHubUrl.parse("https://github.com/acme"), token_file=str(path)))

    def refuse_and_rotate(request: object) -> object:
        path.write_text("ghp_new")
        return reply({"message": "Bad credentials"}, 401)(request)  # type: ignore[arg-type]

    scene.github.on("PUT /x", refuse_and_rotate, reply(None, 204))  # type: ignore[arg-type]
    with pytest.raises(Transient, match="has been renewed"):
        await scene.client.send("PUT", "/x", {})
    await scene.client.send("PUT", "/x", {})
    assert [seen.token for seen in scene.github.seen] == ["ghp_old", "ghp_new"]


async def test_write_with_a_token_that_stays_rejected_raises_unauthorised(scene: ScriptedClient) -> None:
    scene.github.on("PUT /x", reply({"message": "Bad credentials"}, 401))
    with pytest.raises(Unauthorised):
        await scene.client.send("PUT", "/x", {})


async def test_only_the_fields_of_the_shape_are_kept(scene: ScriptedClient) -> None:
    scene.github.on(f"GET {GROUPS}/2", reply(group(2, "eu", anything="else")))
    data = (await scene.client.get(f"{GROUPS}/2", shape=GroupShape)).data
    assert data.name == "eu"
    assert "anything" not in msgspec.structs.asdict(data)
