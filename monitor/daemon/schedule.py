"""The schedule: APScheduler with one job per polled target, and one for the cycle.

Polls are spread over their interval and jittered, so that a thousand clusters are not queried at the same moment. A job
never overlaps itself: while it is running, its next run is skipped and counted.
"""

import asyncio
import hashlib
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime, timedelta

import structlog
from apscheduler.events import EVENT_JOB_ERROR, EVENT_JOB_MAX_INSTANCES, JobEvent
from apscheduler.executors.asyncio import AsyncIOExecutor
from apscheduler.schedulers.asyncio import AsyncIOScheduler
from apscheduler.triggers.interval import IntervalTrigger

from monitor.system.clock import wall_offset

log = structlog.get_logger(__name__)

JITTER = 0.1
"""Share of the interval by which a run may be early or late."""


_CLOCK_CHECK_EVERY = 5.0
"""Seconds between two checks whether the wall clock was set."""


class Schedule:
    """Runs coroutines at intervals.

    Args:
        skipped: called with the job's name when a run is skipped, because the previous one has not ended.
    """

    def __init__(self, skipped: Callable[[str], None]) -> None:
        self._skipped = skipped
        self._scheduler = AsyncIOScheduler(
            executors={"default": AsyncIOExecutor()},
            job_defaults={"max_instances": 1, "coalesce": True, "misfire_grace_time": None},
            timezone=UTC,
        )
        self._scheduler.add_listener(self._on_event, EVENT_JOB_ERROR | EVENT_JOB_MAX_INSTANCES)
        self._offset = wall_offset()
        self._clock_timer: asyncio.TimerHandle | None = None

    def every(self, seconds: float, name: str, run: Callable[[], Awaitable[object]], *, spread: bool = True) -> None:
        """Run ``run`` every ``seconds``, and replace the job of the same name.

        With ``spread``, the first run is delayed by a part of the interval that depends on the name.
        """
        offset = phase(name, seconds) if spread else 0.0
        self._scheduler.add_job(
            run,
            IntervalTrigger(seconds=seconds, jitter=seconds * JITTER if spread else None, timezone=UTC),
            id=name,
            replace_existing=True,
            next_run_time=datetime.now(UTC) + timedelta(seconds=offset),
        )

    def drop(self, name: str) -> None:
        """Remove a job; a run in progress continues."""
        self._scheduler.remove_job(name)

    def start(self) -> None:
        """Start the schedule; needs a running event loop."""
        self._scheduler.start()
        self._follow_wall_clock()

    def stop(self) -> None:
        """Start no more jobs. Running ones continue, and the caller waits for them."""
        self._scheduler.pause()
        self._scheduler.remove_all_jobs()

    def close(self) -> None:
        """Close the scheduler and cancel running jobs."""
        if self._clock_timer is not None:
            self._clock_timer.cancel()
        self._scheduler.shutdown(wait=False)

    def _follow_wall_clock(self) -> None:
        """Correct all due times after the wall clock was set; APScheduler depends on it and could pause for hours."""
        offset = wall_offset()
        moved, self._offset = offset - self._offset, offset
        if abs(moved) > 1.0:
            for job in self._scheduler.get_jobs():
                job.modify(next_run_time=job.next_run_time + timedelta(seconds=moved))
        self._clock_timer = asyncio.get_running_loop().call_later(_CLOCK_CHECK_EVERY, self._follow_wall_clock)

    def _on_event(self, event: JobEvent) -> None:
        if event.code == EVENT_JOB_MAX_INSTANCES:
            self._skipped(event.job_id)
        elif not isinstance(event.exception, asyncio.CancelledError):  # cancelled by ``close``
            log.error("scheduled task failed", job=event.job_id, error=repr(event.exception), traceback=event.traceback)


def phase(name: str, interval: float) -> float:
    """Return the delay in seconds of the first run of a job, which is the same in every process."""
    digest = hashlib.sha256(name.encode()).digest()
    return int.from_bytes(digest[:4]) / 2**32 * interval
