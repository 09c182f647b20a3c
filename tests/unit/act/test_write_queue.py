"""One gate at a time is written through a connection, the most urgent first, and none on a stale view."""

import asyncio

import pytest
from support.clock import FakeClock

from monitor.act.gate_writer import Place, TurnExpired, WriteQueue

pytestmark = pytest.mark.anyio


async def write(writes: WriteQueue, place: Place, log: list[str], name: str, until: asyncio.Event) -> None:
    async with writes.turn(place):
        log.append(f"{name} begins")
        await until.wait()
        log.append(f"{name} ends")


async def settle() -> None:
    for _ in range(5):
        await asyncio.sleep(0)


async def test_writes_run_one_at_a_time_by_urgency() -> None:
    writes, log, go = WriteQueue(FakeClock(0.0)), list[str](), asyncio.Event()
    tasks = [asyncio.create_task(write(writes, Place(rank), log, str(rank), go)) for rank in (5, 9, 2)]
    await settle()
    assert log == ["5 begins"]
    go.set()
    await asyncio.gather(*tasks)
    assert log == ["5 begins", "5 ends", "2 begins", "2 ends", "9 begins", "9 ends"]


async def test_expired_turn_passes_to_the_next_writer() -> None:
    clock, log, go = FakeClock(0.0), list[str](), asyncio.Event()
    writes = WriteQueue(clock)
    first = asyncio.create_task(write(writes, Place(0), log, "first", go))
    late = asyncio.create_task(write(writes, Place(1, until=5.0), log, "late", go))
    patient = asyncio.create_task(write(writes, Place(2, until=50.0), log, "patient", go))
    await settle()
    clock.advance(6.0)
    go.set()
    with pytest.raises(TurnExpired):
        await late
    await asyncio.gather(first, patient)
    assert [line for line in log if "begins" in line] == ["first begins", "patient begins"]


async def test_first_write_of_a_cycle_never_expires() -> None:
    clock, log, go = FakeClock(0.0), list[str](), asyncio.Event()
    writes = WriteQueue(clock)
    go.set()
    await write(writes, Place(0), log, "of the walk before", go)
    clock.advance(6.0)
    await write(writes, Place(0, until=5.0, since=0.0), log, "slow", go)
    assert log[2:] == ["slow begins", "slow ends"]
    clock.advance(1.0)
    with pytest.raises(TurnExpired):
        await write(writes, Place(1, until=5.0, since=0.0), log, "behind it", go)


@pytest.mark.parametrize("when", ["while it waits", "when its turn has come"])
async def test_a_cancelled_waiter_does_not_block_others(when: str) -> None:
    writes, log, go = WriteQueue(FakeClock(0.0)), list[str](), asyncio.Event()
    first = asyncio.create_task(write(writes, Place(0), log, "first", go))
    gone = asyncio.create_task(write(writes, Place(1), log, "gone", go))
    last = asyncio.create_task(write(writes, Place(2), log, "last", go))
    await settle()
    if when == "while it waits":
        gone.cancel()
        await settle()
        go.set()
    else:
        go.set()
        await first
        gone.cancel()
    await asyncio.wait_for(last, 5)
    assert log[-1] == "last ends"


async def test_failed_write_passes_the_turn_on() -> None:
    writes = WriteQueue(FakeClock(0.0))
    with pytest.raises(ValueError, match="refused"):
        async with writes.turn(Place()):
            raise ValueError("refused")
    async with writes.turn(Place()):
        pass
