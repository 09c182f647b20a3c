"""The Actions service client on scripted answers in the shapes of ``actions/scaleset`` (types.go, client_test.go)."""

import asyncio
import traceback

import jwt
import pytest
from structlog.testing import capture_logs
from support.github.scripted import Answer, reply
from support.github.scripted_service import (
    EXPECTED,
    GROUPS,
    MOVE,
    ONE,
    PLACE,
    REGISTER,
    SET,
    SETS,
    TICKET,
    admitted,
    failed,
    ready,
)

from monitor.model.errors import MonitorError, Permanent, Transient, Unauthorised, Unreachable
from monitor.model.github import ServiceGroup, ServiceScaleSet, ServiceStatistics
from monitor.model.signal import UnknownCause
from monitor.observe.github.api.actions_service import GROUP_KEPT, REFRESH_AHEAD, REFUSED_FOR

pytestmark = pytest.mark.anyio

# Signing in


async def test_sign_in_happens_once_and_matches_arcs_client() -> None:
    scene = ready()
    service = scene.client.service
    assert await asyncio.gather(*(service.scale_set(7) for _ in range(5))) == [EXPECTED] * 5
    (ticket,), (register,) = scene.github.asked(TICKET), scene.github.asked(REGISTER)
    assert ticket.token == "ghp_planted0secret"
    assert register.headers["authorization"] == "RemoteAuth AREGTICKET"
    assert register.body == {"url": "https://github.com/acme", "runner_event": "register"}
    first = scene.github.asked(ONE)[0]
    assert first.headers["host"] == "pipelines.example"
    assert first.query == {"api-version": "6.0-preview"}
    assert jwt.decode(first.token, options={"verify_signature": False})["n"] == 1


async def test_sign_in_costs_two_requests_of_the_hourly_limit_and_the_service_none() -> None:
    scene = ready()
    for _ in range(3):
        await scene.client.service.scale_set(7)
    assert (scene.client.counters.requests, scene.client.counters.mutations) == (2, 0)


async def test_new_token_is_fetched_a_minute_before_the_old_one_expires() -> None:
    scene = ready()
    await scene.client.service.scale_set(7)
    scene.clock.at += 3600.0 - REFRESH_AHEAD - 2.0
    await scene.client.service.scale_set(7)
    assert len(scene.github.asked(REGISTER)) == 1
    scene.clock.at += 4.0
    await scene.client.service.scale_set(7)
    assert len(scene.github.asked(REGISTER)) == 2


async def test_token_expiry_uses_githubs_clock() -> None:
    scene = ready()
    scene.github.skew = 7200.0
    await scene.client.service.scale_set(7)
    await scene.client.service.scale_set(7)
    assert len(scene.github.asked(REGISTER)) == 1


async def test_failed_early_refresh_keeps_the_current_token() -> None:
    scene = ready()
    await scene.client.service.scale_set(7)
    scene.github.on(TICKET, reply({}, 503))
    scene.clock.at += 3600.0 - REFRESH_AHEAD / 2
    assert await scene.client.service.scale_set(7) == EXPECTED
    scene.clock.at += REFRESH_AHEAD
    with pytest.raises(Transient):
        await scene.client.service.scale_set(7)


async def test_a_refused_token_is_renewed_once_for_all_requests() -> None:
    scene = ready()
    await scene.client.service.scale_set(7)
    refused = failed(401, "UnauthorizedException")
    scene.github.on(ONE, refused, refused, reply(SET))
    assert await asyncio.gather(*(scene.client.service.scale_set(7) for _ in range(2))) == [EXPECTED] * 2
    assert len(scene.github.asked(REGISTER)) == 2


async def test_token_that_stays_rejected_is_a_local_problem() -> None:
    scene = ready()
    scene.github.on(ONE, failed(401, "UnauthorizedException", "no entry"))
    with pytest.raises(Unauthorised, match="UnauthorizedException: no entry"):
        await scene.client.service.scale_set(7)
    assert len(scene.github.asked(ONE)) == 2


async def test_a_registration_token_that_is_not_known_yet_is_tried_again() -> None:
    scene = ready()
    scene.github.on(REGISTER, reply({"message": "Bad credentials"}, 401), admitted(scene))
    assert await scene.client.service.scale_set(7) == EXPECTED
    assert scene.clock.slept == [1.0]


async def test_missing_permission_is_named() -> None:
    scene = ready()
    wanted = {"x_accepted_github_permissions": "organization_self_hosted_runners=write"}
    scene.github.on(TICKET, reply({"message": "Resource not accessible by integration"}, 403, **wanted))
    with pytest.raises(Unauthorised, match="organization_self_hosted_runners=write"):
        await scene.client.service.scale_set(7)


async def test_refused_sign_in_is_not_retried_repeatedly() -> None:
    scene = ready()
    ticket = scene.github.scripts[TICKET]
    scene.github.on(TICKET, reply({"message": "Resource not accessible by integration"}, 403))
    service = scene.client.service
    for _ in range(3):
        errors = await asyncio.gather(*(service.scale_set(number) for number in range(50)), return_exceptions=True)
        assert {type(error) for error in errors} == {Unauthorised}
        scene.clock.at += REFUSED_FOR / 4
    assert len(scene.github.asked(TICKET)) == 1
    scene.github.on(TICKET, *ticket)
    with pytest.raises(Unauthorised):
        await service.scale_set(7)
    assert await service.scale_set(7, fresh=True) == EXPECTED
    assert await service.scale_set(7) == EXPECTED


async def test_refused_sign_in_is_retried_after_a_while() -> None:
    scene = ready()
    ticket = scene.github.scripts[TICKET]
    scene.github.on(TICKET, reply({}, 503), *ticket)
    with pytest.raises(Transient):
        await scene.client.service.scale_set(7)
    scene.clock.at += REFUSED_FOR
    assert await scene.client.service.scale_set(7) == EXPECTED


async def test_exhausted_registration_budget_does_not_block_other_requests() -> None:
    scene = ready()
    spent = {"x_ratelimit_resource": "actions_runner_registration", "x_ratelimit_remaining": "0",
             "x_ratelimit_limit": "10000", "x_ratelimit_reset": str(int(scene.clock.at) + 3000)}  # fmt: skip
    scene.github.on(TICKET, reply({"message": "API rate limit exceeded"}, 403, **spent))
    scene.github.on("GET /meta", reply({}))
    with pytest.raises(Transient) as caught:
        await scene.client.service.scale_set(7)
    assert caught.value.cause is UnknownCause.RATE_LIMITED
    await scene.client.get("/meta")
    await scene.client.get("/meta", fresh=True)


@pytest.mark.parametrize(
    "issued", ["not a jwt", jwt.encode({"iat": 1}, "a" * 32), jwt.encode({"exp": "soon"}, "a" * 32)]
)
async def test_token_without_expiry_is_rejected(issued: str) -> None:
    scene = ready()
    scene.github.on(REGISTER, reply({"url": PLACE, "token": issued}))
    with pytest.raises(Transient, match="has no expiry time") as caught:
        await scene.client.service.scale_set(7)
    assert caught.value.cause is UnknownCause.UNREADABLE


@pytest.mark.parametrize(
    ("api", "place"),
    [
        ("https://github.com/acme", "http://pipelines.example/tenant/123"),
        ("https://github.com/acme", "ftp://pipelines.example/tenant/123"),
        ("https://github.com/acme", "/tenant/123"),
        ("https://github.com/acme", "https://user:word@pipelines.example/tenant/123"),
        ("https://ghes.example/acme", "http://ghes.example/tenant/123"),
        ("http://127.0.0.1:9/acme", "http://other.example/tenant/123"),
    ],
)
async def test_token_is_not_sent_to_an_unsafe_service_url(api: str, place: str) -> None:
    scene = ready(url=api, place=place)
    with pytest.raises(Permanent, match="refusing to send a token") as caught:
        await scene.client.service.scale_set(7)
    assert "word" not in str(caught.value)
    assert not scene.github.asked(ONE)


@pytest.mark.parametrize(
    ("api", "place"),
    [
        ("http://127.0.0.1:9/acme", "http://127.0.0.1:10/tenant/123/"),
        ("http://127.0.0.1:9/acme", "https://ghes.example/tenant/123/"),
        ("https://ghes.example/acme", "https://pipelines.ghes.example/tenant/123"),
    ],
)
async def test_service_url_as_safe_as_the_api_is_accepted(api: str, place: str) -> None:
    assert await ready(url=api, place=place).client.service.scale_set(7) == EXPECTED


async def test_a_redirect_to_another_host_is_not_followed() -> None:
    scene = ready()
    scene.github.on(ONE, reply(b"", 302, location="https://elsewhere.example/tenant/123/x"))
    with pytest.raises(Permanent, match="302"):
        await scene.client.service.scale_set(7)
    assert all(seen.headers["host"] != "elsewhere.example" for seen in scene.github.seen)


async def test_a_service_that_moves_is_followed() -> None:
    scene = ready()
    await scene.client.service.scale_set(7)
    scene.github.on(REGISTER, admitted(scene, place="https://pipelines2.example/tenant/123/"))
    scene.github.on(ONE, failed(401, "UnauthorizedException"), reply(SET))
    await scene.client.service.scale_set(7)
    assert scene.github.asked(ONE)[-1].headers["host"] == "pipelines2.example"


async def test_nothing_is_asked_where_the_connection_does_not_opt_in() -> None:
    scene = ready(on=False)
    service = scene.client.service
    for call in (service.scale_set(7), service.find(2, "x"), service.group("x"), service.move(7, 3)):
        with pytest.raises(Permanent, match=r"github\.main\.actions_service"):
            await call
    assert (service.on, scene.github.seen) == (False, [])


# Reading


async def test_a_scale_set_that_does_not_exist_is_none() -> None:
    scene = ready()
    scene.github.on(ONE, failed(404, "RunnerScaleSetNotFoundException", bom=True))
    assert await scene.client.service.scale_set(7) is None


@pytest.mark.parametrize(
    "answer", [reply({"message": "Not Found"}, 404), reply(b"", 404), failed(404, "TenantNotFoundException")]
)
async def test_any_other_404_does_not_mean_that_the_scale_set_is_gone(answer: Answer) -> None:
    scene = ready()
    scene.github.on(ONE, answer)
    with pytest.raises(Unauthorised):
        await scene.client.service.scale_set(7)


async def test_byte_order_mark_is_ignored() -> None:
    scene = ready()
    body = ONE, reply(b'\xef\xbb\xbf{"id": 7, "name": "arc-linux", "runnerGroupId": 2}')
    scene.github.on(*body)
    assert await scene.client.service.scale_set(7) == ServiceScaleSet(7, "arc-linux", 2)


async def test_counters_that_are_left_out_are_unknown_and_not_zero() -> None:
    scene = ready()
    scene.github.on(ONE, reply({**SET, "statistics": {"totalAssignedJobs": 4}}))
    found = await scene.client.service.scale_set(7)
    assert found is not None
    assert found.statistics == ServiceStatistics(assigned=4)


@pytest.mark.parametrize(
    "body",
    [
        b"<html>Unicorn!</html>",
        b"[]",
        b"{}",
        b'{"id": 8, "name": "other", "runnerGroupId": 2}',
        b'{"id": 7, "name": "arc-linux", "runnerGroupId": 2, "statistics": {"totalAssignedJobs": -1}}',
    ],
)
async def test_malformed_response_is_unreadable(body: bytes) -> None:
    scene = ready()
    scene.github.on(ONE, reply(body))
    with pytest.raises(Transient, match="invalid response") as caught:
        await scene.client.service.scale_set(7)
    assert caught.value.cause is UnknownCause.UNREADABLE


async def test_a_scale_set_is_found_by_group_and_name() -> None:
    scene = ready()
    assert await scene.client.service.find(2, "ARC-Linux") == EXPECTED
    assert scene.github.asked(SETS)[0].query == {
        "api-version": "6.0-preview",
        "runnerGroupId": "2",
        "name": "ARC-Linux",
    }
    scene.github.on(SETS, reply({"count": 0, "value": []}))
    assert await scene.client.service.find(2, "arc-linux") is None


@pytest.mark.parametrize(
    "body",
    [
        {"count": 2, "value": [SET, {**SET, "id": 8}]},
        {"count": 2, "value": [SET]},
        {"count": 1, "value": [{**SET, "runnerGroupId": 3}]},
    ],
)
async def test_a_list_that_is_not_one_clear_scale_set_is_unreadable(body: object) -> None:
    scene = ready()
    scene.github.on(SETS, reply(body))
    with pytest.raises(Transient) as caught:
        await scene.client.service.find(2, "arc-linux")
    assert caught.value.cause is UnknownCause.UNREADABLE


async def test_group_is_cached_unless_a_fresh_read_is_requested() -> None:
    scene = ready()
    service, group = scene.client.service, ServiceGroup(2, "arc-eu")
    assert [await service.group("arc-eu"), await service.group("ARC-EU")] == [group, group]
    assert len(scene.github.asked(GROUPS)) == 1
    await service.group("arc-eu", fresh=True)
    scene.clock.at += GROUP_KEPT
    scene.github.on(GROUPS, reply({"count": 0, "value": []}))
    assert await service.group("arc-eu") is None
    assert len(scene.github.asked(GROUPS)) == 3


@pytest.mark.parametrize(
    ("answer", "error", "cause"),
    [
        (failed(500, "ServiceException"), Transient, UnknownCause.SERVER_ERROR),
        (failed(503, "ServiceException"), Transient, UnknownCause.SERVER_ERROR),
        (reply({"message": "slow down"}, 429), Transient, UnknownCause.RATE_LIMITED),
        (failed(403, "AccessDeniedException"), Unauthorised, None),
        (failed(400, "InvalidRequestException"), Permanent, None),
        (reply({"count": 0}, 202), Transient, UnknownCause.UNREADABLE),
        (ConnectionRefusedError(), Unreachable, None),
        (TimeoutError(), Unreachable, None),
    ],
)
async def test_each_response_maps_to_its_error(
    answer: Answer | Exception, error: type[MonitorError], cause: UnknownCause | None
) -> None:
    scene = ready()
    scene.github.on(ONE, answer)
    with pytest.raises(error) as caught:
        await scene.client.service.scale_set(7)
    if cause is not None:
        assert getattr(caught.value, "cause", None) is cause


async def test_an_error_names_its_kind_and_both_ids() -> None:
    scene = ready()
    scene.github.on(ONE, failed(400, "InvalidRequestException", "no such thing", bom=True))
    with pytest.raises(Permanent) as caught:
        await scene.client.service.scale_set(7)
    assert "400 InvalidRequestException: no such thing (request act-1 REQ:3)" in str(caught.value)


async def test_retry_after_is_honoured_except_for_a_fresh_read() -> None:
    scene = ready()
    scene.github.on(ONE, reply({"message": "later"}, 429, retry_after="30"), reply(SET))
    service = scene.client.service
    for _ in range(2):
        with pytest.raises(Transient) as caught:
            await service.scale_set(7)
    assert caught.value.retry_after == pytest.approx(30.0)
    assert len(scene.github.asked(ONE)) == 1
    assert await service.scale_set(7, fresh=True) == EXPECTED
    scene.clock.at += 31.0
    assert await service.scale_set(7) == EXPECTED


# Moving


async def test_a_move_is_sent_once_and_names_its_request() -> None:
    scene = ready()
    assert (await scene.client.service.move(7, 3)).startswith("act-9 REQ:")
    (seen,) = scene.github.asked(MOVE)
    assert (seen.body, seen.query) == ({"runnerGroupId": 3}, {"api-version": "6.0-preview"})
    assert scene.client.service.moves == 1


@pytest.mark.parametrize(
    ("answer", "error"),
    [
        (failed(400, "RunnerScaleSetExistsException"), Permanent),
        (failed(500, "ServiceException"), Transient),
        (TimeoutError(), Unreachable),
        (failed(403, "AccessDeniedException"), Unauthorised),
        (failed(404, "RunnerScaleSetNotFoundException"), Unauthorised),
    ],
)
async def test_a_move_that_fails_is_not_tried_again(answer: Answer | Exception, error: type[MonitorError]) -> None:
    scene = ready()
    scene.github.on(MOVE, answer)
    with pytest.raises(error):
        await scene.client.service.move(7, 3)
    assert len(scene.github.asked(MOVE)) == 1


async def test_move_with_an_expired_token_is_left_to_the_caller_to_retry() -> None:
    scene = ready()
    scene.github.on(MOVE, failed(401, "UnauthorizedException"), reply(SET))
    with pytest.raises(Transient, match="expired and has been renewed") as caught:
        await scene.client.service.move(7, 3)
    assert caught.value.retry_after == 0.0
    await scene.client.service.move(7, 3)
    assert len(scene.github.asked(MOVE)) == 2


async def test_moves_and_rest_writes_share_one_pacing() -> None:
    scene = ready()
    scene.github.on("PUT /x", reply(None, 204))
    await asyncio.gather(scene.client.send("PUT", "/x", {}), scene.client.service.move(7, 3))
    (put,), (move,) = scene.github.asked("PUT /x"), scene.github.asked(MOVE)
    assert move.at - put.at >= 1.0


async def test_move_past_its_deadline_is_not_sent() -> None:
    scene = ready()

    def slow(request: object) -> object:
        scene.clock.at += 9.0
        return reply(None, 204)(request)  # type: ignore[arg-type]

    scene.github.on("PUT /x", slow)  # type: ignore[arg-type]
    _, moved = await asyncio.gather(
        scene.client.send("PUT", "/x", {}), scene.client.service.move(7, 3), return_exceptions=True
    )
    assert isinstance(moved, Transient)
    assert "not sent" in str(moved)
    assert not scene.github.asked(MOVE)


# Secrets


async def test_no_secret_is_shown() -> None:
    scene = ready()
    service = scene.client.service
    token = jwt.encode({"exp": int(scene.clock.at) + 3600}, "a" * 32, algorithm="HS256")
    scene.github.on(REGISTER, reply({"url": PLACE, "token": token}))
    echo = failed(400, "InvalidRequestException", f"token {token} is bad; Bearer {token}")
    scene.github.on(ONE, echo)
    scene.github.on(MOVE, echo)
    exposed = [repr(service), repr(service._registration)]
    with capture_logs() as logs:
        for call in (service.scale_set(7), service.move(7, 3)):
            with pytest.raises(Permanent) as caught:
                await call
            exposed.append("".join(traceback.format_exception(caught.value)))
    exposed += [repr(service._registration._held), repr(logs)]
    assert not [
        secret for secret in (token, "AREGTICKET", "ghp_planted0secret") if any(secret in one for one in exposed)
    ]
