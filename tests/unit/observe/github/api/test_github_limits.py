import asyncio

import pytest
from support.github.scripted import LIMITS, PRIMARY, SECONDARY, ScriptedClient, reply

from monitor.model.errors import Transient
from monitor.model.signal import UnknownCause

pytestmark = pytest.mark.anyio


async def test_the_budget_comes_from_the_newest_response(scene: ScriptedClient) -> None:
    scene.github.on("GET /meta", reply({}, x_ratelimit_remaining="4321", **LIMITS))
    await scene.client.get("/meta")
    budget = scene.client.budget
    assert budget is not None
    assert (budget.limit, budget.remaining, budget.reset_at) == (5000, 4321, 1_790_001_800)


async def test_budget_of_another_resource_is_ignored(scene: ScriptedClient) -> None:
    other = LIMITS | {"x_ratelimit_resource": "actions_runner_registration"}
    scene.github.on("GET /meta", reply({}, x_ratelimit_remaining="1", **other))
    await scene.client.get("/meta")
    assert scene.client.budget is None


@pytest.mark.parametrize(("limit", "reserve"), [(5000, 200), (15000, 200), (1000, 100), (60, 6)])
async def test_monitoring_leaves_the_reserve_to_switches(scene: ScriptedClient, limit: int, reserve: int) -> None:
    limits = LIMITS | {"x_ratelimit_limit": str(limit)}
    scene.github.on(
        "GET /meta",
        reply({}, x_ratelimit_remaining=str(reserve), **limits),
        reply({}, x_ratelimit_remaining=str(reserve - 1), **limits),
    )
    scene.github.on("PUT /x", reply(None, 204))
    await scene.client.get("/meta")
    await scene.client.get("/meta")
    with pytest.raises(Transient, match="reserved for failover") as caught:
        await scene.client.get("/meta")
    assert caught.value.cause is UnknownCause.RATE_LIMITED
    assert caught.value.retry_after == pytest.approx(1800, abs=1)
    assert len(scene.github.seen) == 2
    await scene.client.get("/meta", fresh=True)
    await scene.client.send("PUT", "/x", {})
    assert len(scene.github.seen) == 4
    scene.clock.at += 1801
    await scene.client.get("/meta")
    assert len(scene.github.seen) == 5


async def test_a_secondary_limit_stops_monitoring_and_not_control(scene: ScriptedClient) -> None:
    scene.github.on("GET /meta", reply(SECONDARY, 403, retry_after="60"), reply({}))
    scene.github.on("PUT /x", reply(None, 204))
    with pytest.raises(Transient):
        await scene.client.get("/meta")
    with pytest.raises(Transient) as caught:
        await scene.client.get("/other")
    assert caught.value.cause is UnknownCause.RATE_LIMITED
    assert len(scene.github.seen) == 1
    await scene.client.send("PUT", "/x", {})
    await scene.client.get("/meta", fresh=True)
    scene.clock.at += 60
    await scene.client.get("/meta")


async def test_writes_wait_for_their_own_retry_time(scene: ScriptedClient) -> None:
    scene.github.on("PUT /x", reply(SECONDARY, 403, retry_after="60"), reply(None, 204))
    scene.github.on("GET /meta", reply({}))
    with pytest.raises(Transient):
        await scene.client.send("PUT", "/x", {})
    for again in (scene.client.send("PUT", "/x", {}), scene.client.get("/meta", fresh=True)):
        with pytest.raises(Transient) as caught:
            await again
        assert caught.value.cause is UnknownCause.RATE_LIMITED
    assert len(scene.github.seen) == 1
    scene.clock.at += 60
    await scene.client.send("PUT", "/x", {})


async def test_a_spent_hourly_limit_stops_both_lanes(scene: ScriptedClient) -> None:
    spent = reply(PRIMARY, 403, **(LIMITS | {"x_ratelimit_remaining": "0"}))
    scene.github.on("GET /meta", spent, reply({}))
    scene.github.on("PUT /x", reply(None, 204))
    with pytest.raises(Transient):
        await scene.client.get("/meta")
    with pytest.raises(Transient) as caught:
        await scene.client.send("PUT", "/x", {})
    assert caught.value.cause is UnknownCause.RATE_LIMITED
    assert len(scene.github.seen) == 1
    scene.clock.at += 1801
    await scene.client.send("PUT", "/x", {})


async def test_limit_without_a_retry_time_backs_off_longer_each_time(scene: ScriptedClient) -> None:
    scene.github.on("GET /meta", *[reply(SECONDARY, 429)] * 6, reply({}), reply(SECONDARY, 429))
    waits = []
    for _ in range(6):
        with pytest.raises(Transient) as caught:
            await scene.client.get("/meta")
        waits.append(caught.value.retry_after)
        scene.clock.at += caught.value.retry_after or 0
    assert waits == [60, 120, 240, 480, 900, 900]
    await scene.client.get("/meta")
    with pytest.raises(Transient) as caught:
        await scene.client.get("/meta")
    assert caught.value.retry_after == 60


async def test_refusals_of_concurrent_requests_count_once(scene: ScriptedClient) -> None:
    scene.github.on("GET /meta", reply(SECONDARY, 429))
    refused = await asyncio.gather(*(scene.client.get("/meta") for _ in range(4)), return_exceptions=True)
    assert len(scene.github.seen) == 4
    assert [one.retry_after for one in refused if isinstance(one, Transient)] == [60] * 4
    scene.github.on("GET /meta", reply({}))
    scene.clock.at += 60
    await scene.client.get("/meta")
