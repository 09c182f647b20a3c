"""Timestamps are stored in GitHub's time, and each process converts them to its own clock."""

from dataclasses import replace

import pytest
from support.clock import FakeClock
from support.store.values import LEFT, ended, entry, intent, state

from monitor.model.request import Request, RequestState, Verb
from monitor.model.switch import Fence, Pause
from monitor.store.server_time import by_server_time
from monitor.store.sqlite import SqliteStore

pytestmark = pytest.mark.anyio
HOUR, AT = 3600.0, 1_000_000.0


@pytest.fixture
def store() -> SqliteStore:
    return SqliteStore.in_memory(FakeClock())


@pytest.mark.parametrize("error", [HOUR, -2 * HOUR])
async def test_timestamp_stored_by_a_wrong_clock_is_correct_for_other_processes(
    store: SqliteStore, error: float
) -> None:
    wrong = by_server_time(store, lambda: error)
    now = AT + error
    fence = Fence("east", "s-1", now, "upgrade", until=now + 1800.0)
    await wrong.save_pool(replace(state("linux"), epoch=0, fences=(fence,)), expected_epoch=None)
    await wrong.save_pause(Pause("linux", "ann", "upgrade", now, now + 60.0))
    (right,) = (await store.pools())["linux"].fences
    assert (right.since, right.until) == (AT, AT + 1800.0)
    assert await store.pauses() == (Pause("linux", "ann", "upgrade", AT, AT + 60.0),)
    assert (await wrong.pools())["linux"].fences == (fence,)


async def test_pools_are_converted_again_only_after_a_write_or_a_clock_change(store: SqliteStore) -> None:
    error = [HOUR]
    ours, fenced = by_server_time(store, lambda: error[0]), replace(state("linux"), epoch=0)
    await store.save_pool(replace(fenced, fences=(Fence("east", "s-1", AT, "upgrade"),)), expected_epoch=None)
    first = await ours.pools()
    assert await ours.pools() is first
    error[0] = 2 * HOUR
    assert (await ours.pools())["linux"].fences[0].since == AT + 2 * HOUR
    await store.save_pool(replace(fenced, epoch=1, fences=()), expected_epoch=0)
    assert (await ours.pools())["linux"].fences == ()


async def test_only_the_timestamps_of_a_switch_are_converted(store: SqliteStore) -> None:
    error = [HOUR]
    ours, one = by_server_time(store, lambda: error[0]), intent("s-1")
    await ours.begin(one, [replace(state("linux"), epoch=1, intent="s-1")])
    await ours.finish(ended(one), [replace(state("linux"), epoch=1)], entry())
    await ours.save_stranded("s-1", LEFT)
    whole = await ours.intent("s-1")
    assert whole == replace(ended(one), stranded=LEFT)
    assert [found.id for found in await ours.intents(since=one.created_at)] == ["s-1"]
    error[0] = 0.0  # the clock was set
    moved = await ours.intent("s-1")
    assert moved is not None
    assert (moved.created_at, moved.epochs) == (one.created_at - HOUR, one.epochs)


@pytest.mark.parametrize(
    ("arguments", "new", "taken_up"),
    [
        # A request keeps its command's clock until the leader has read it.
        ({"until": "60.0"}, {"until": "60.0"}, {"until": "3660.0"}),
        # A time of day means the same everywhere.
        ({"at": "60.0", "until": "90.0"}, {"at": "3660.0", "until": "3690.0"}, {"at": "3660.0", "until": "3690.0"}),
        ({"at": "tonight"}, {"at": "tonight"}, {"at": "tonight"}),
    ],
)
async def test_request_times_are_converted_once_the_leader_has_read_it(
    store: SqliteStore, arguments: dict[str, str], new: dict[str, str], taken_up: dict[str, str]
) -> None:
    ours = by_server_time(store, lambda: HOUR)
    request = Request("r-1", Verb.DRAIN, "ann", 5.0, "linux@east", arguments)
    await store.submit(request)
    assert await ours.open_requests() == (replace(request, arguments=new),)
    await store.answer(replace(request, state=RequestState.RUNNING))
    (running,) = await ours.open_requests()
    assert (running.at, running.arguments) == (5.0 + HOUR, taken_up)


async def test_the_status_keeps_the_time_of_the_machine_that_wrote_it(store: SqliteStore) -> None:
    await by_server_time(store, lambda: HOUR).publish(b"{}", AT)
    assert await store.published() == (AT, b"{}")
