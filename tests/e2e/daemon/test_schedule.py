"""Jobs run on time, never overlap themselves, and never wait for each other."""

import asyncio

import pytest
from structlog.testing import capture_logs

import monitor.daemon.schedule
from monitor.daemon.schedule import Schedule, phase

pytestmark = pytest.mark.anyio
SOON = 0.01


async def test_a_job_that_hangs_delays_no_other_and_is_counted() -> None:
    skipped: list[str] = []
    ran, reported, release = asyncio.Event(), asyncio.Event(), asyncio.Event()
    hung = 0

    async def hang() -> None:
        nonlocal hung
        hung += 1
        await release.wait()

    def skip(name: str) -> None:
        skipped.append(name)
        reported.set()

    async def work() -> None:
        ran.set()

    schedule = Schedule(skip)
    schedule.every(SOON, "hangs", hang)
    schedule.every(SOON, "works", work)
    schedule.start()
    async with asyncio.timeout(30):
        await reported.wait()
        ran.clear()
        await ran.wait()
    schedule.stop()
    release.set()
    schedule.close()
    assert (set(skipped), hung) == ({"hangs"}, 1)


async def test_a_job_that_fails_is_logged_and_runs_again(capfd: pytest.CaptureFixture[str]) -> None:
    runs, again = 0, asyncio.Event()

    async def fail() -> None:
        nonlocal runs
        runs += 1
        if runs > 1:
            again.set()
        raise RuntimeError("broken on purpose")

    schedule = Schedule(lambda _: None)
    schedule.every(SOON, "fails", fail)
    schedule.start()
    async with asyncio.timeout(30):
        await again.wait()
    schedule.stop()
    schedule.close()
    printed = capfd.readouterr()
    assert "broken on purpose" in printed.out + printed.err


async def test_job_cancelled_at_shutdown_does_not_count_as_failed() -> None:
    began, ended = asyncio.Event(), asyncio.Event()

    async def hang() -> None:
        began.set()
        try:
            await asyncio.Event().wait()
        finally:
            ended.set()

    schedule = Schedule(lambda _: None)
    schedule.every(SOON, "hangs", hang)
    with capture_logs() as logged:
        schedule.start()
        async with asyncio.timeout(30):
            await began.wait()
            schedule.stop()
            schedule.close()
            await ended.wait()
        for _ in range(10):  # the scheduler is notified in a later turn of the loop
            await asyncio.sleep(0)
    assert logged == []


async def test_jobs_go_on_after_the_wall_clock_was_set_back(monkeypatch) -> None:
    """APScheduler uses the wall clock, so a job would be delayed by the size of the step."""
    schedule = Schedule(lambda _: None)
    schedule.every(3600.0, "poll", asyncio.Event().wait, spread=False)
    schedule.start()
    due = schedule._scheduler.get_job("poll").next_run_time
    before = monitor.daemon.schedule.wall_offset()
    monkeypatch.setattr(monitor.daemon.schedule, "wall_offset", lambda: before - 7200.0)
    schedule._follow_wall_clock()
    moved = due - schedule._scheduler.get_job("poll").next_run_time
    schedule.close()
    assert round(moved.total_seconds()) == 7200


def test_jobs_are_spread_deterministically_over_their_interval() -> None:
    phases = [phase(f"cluster/{number}", 15.0) for number in range(1000)]
    assert phases == [phase(f"cluster/{number}", 15.0) for number in range(1000)]
    assert all(0 <= item < 15 for item in phases)
    thirds = [sum(low <= item < low + 5 for item in phases) for low in (0, 5, 10)]
    assert min(thirds) > 250
