"""The process around the daemon: signals, configuration reload, shutdown, and the system's limits."""

import asyncio
import contextlib
import ctypes
import functools
import gc
import os
import signal
import threading
from collections.abc import Awaitable, Callable, Sequence
from functools import cache
from typing import Final

import structlog

from monitor.config import load
from monitor.config.load import ConfigFile
from monitor.daemon.daemon import Daemon, log_warnings
from monitor.daemon.schedule import Schedule
from monitor.model.errors import ConfigError, MonitorError
from monitor.model.settings import Settings
from monitor.store.kubernetes.lease import RETRY_SHARE
from monitor.store.opening import open_lease, open_store
from monitor.store.recording import Recorder
from monitor.system.clock import SystemClock, wall_offset
from monitor.system.concurrency import run_in_thread
from monitor.system.log import configure
from monitor.system.tracing import opened, take
from monitor.web.site import Site

# From glibc's malloc.h.
_M_TRIM_THRESHOLD: Final = -1
_M_MMAP_THRESHOLD: Final = -3
_M_ARENA_MAX: Final = -8

_LARGE: Final = 128 * 1024
"""Size in bytes from which a buffer gets a mapping of its own, which is freed completely; glibc raises this limit."""

_ARENAS: Final = 1
"""Number of heaps for all threads. The interpreter's lock serializes them anyway, and each heap keeps free memory."""

GIVE_BACK_EVERY: Final = 15.0
"""Seconds between two calls of ``give_back``, which takes about a millisecond."""

_LONGEST_PAUSE: Final = 5.0
"""Seconds for which a cycle may pause the garbage collector."""


def settle() -> None:
    """Keep large buffers out of the heap, and use one heap for all threads. Call this once, at the start."""
    if (mallopt := _function("mallopt")) is not None:
        mallopt(_M_MMAP_THRESHOLD, _LARGE)
        mallopt(_M_TRIM_THRESHOLD, _LARGE)
        mallopt(_M_ARENA_MAX, _ARENAS)


async def give_back() -> None:
    """Return free memory to the system."""
    if (trim := _function("malloc_trim")) is not None:
        trim(0)


async def without_collection(work: Callable[[], Awaitable[None]]) -> None:
    """Run a cycle with the garbage collector paused, for at most ``_LONGEST_PAUSE``: its objects are all in use."""
    gc.disable()
    timer = asyncio.get_running_loop().call_later(_LONGEST_PAUSE, gc.enable)
    try:
        await work()
    finally:
        timer.cancel()
        gc.enable()


@cache
def _function(name: str) -> Callable[..., int] | None:
    """Return a function of the C library, or None if it has none of that name."""
    try:
        found: Callable[..., int] = getattr(ctypes.CDLL(None), name)
    except (OSError, TypeError, AttributeError):
        return None
    return found


log = structlog.get_logger(__name__)

CYCLE = "cycle"
LEASE = "lease"
FOLLOW_UP = "aftermath"
JOB_LOG = "job-log"
CONFIG = "config"
MEMORY = "memory"

FIRST_POLLS_AT_ONCE = 32
"""Targets whose first poll runs at the same time; each may start a login plugin. Later polls are spread over time."""

CONFIG_CHECK_EVERY = 2.0
"""Seconds between two checks of the configuration file. A change is applied once two checks find the same content."""

SET_BACK = 900.0
"""Seconds that the wall clock may be set back without a restart; the daemon's own clock waits for it that long."""

EXIT_WITHIN = 3.0
"""Seconds that hung threads get after an orderly stop, such as one that reads a dead network drive."""

STOP_WITHIN = 25.0 - EXIT_WITHIN
"""Seconds in which the daemon must finish its current step and close; Kubernetes kills it after 30."""

COLLECT_EVERY = (50_000, 20, 20)
"""Thresholds of the garbage collector. A cycle creates many objects per member and keeps them until the next one.

With Python's defaults, a collection after every 700 objects takes a third of the time.
"""


async def serve(settings: Settings, started: Callable[[str], None] = lambda _: None) -> bool:
    """Run the daemon until SIGTERM or SIGINT. SIGHUP or a changed file reloads the configuration.

    ``started`` is called with the URL of the status page.
    If stopping takes longer than ``STOP_WITHIN`` seconds, the process exits with status 1.

    Returns:
        Whether to start again, because the wall clock was set back by more than ``SET_BACK``.

    Raises:
        MonitorError: it can't start, because the store can't be opened or the address is in use.
    """
    configure(settings.log)
    spans = opened(settings.tracing)
    take(spans)
    gc.set_threshold(*COLLECT_EVERY)
    settle()
    clock = SystemClock()
    site = Site(settings)
    try:
        store = open_store(settings.store, settings.fleet.timing, clock)
        recorder = Recorder.open(settings.recording) if settings.recording.path else None
    except MonitorError:
        site.close()
        raise
    daemon = Daemon(settings, clock, store, open_lease(settings.store, settings.fleet.timing), recorder=recorder)
    turns = PollSchedule(daemon)
    reading = ConfigReloader(daemon, settings)
    serving = asyncio.create_task(site.serve(daemon.publisher, daemon.webhooks, clock, store, daemon.jobs.answer))
    turns.start(reading)
    stop = _listen(reading)
    log.info("monitoring started", clusters=len(settings.clusters), pools=len(settings.fleet.pools),
             config=settings.source, page=site.url)  # fmt: skip
    log_warnings(settings)
    started(site.url)
    restart = await _wait_for_stop(stop)
    log.info("stopping")
    turns.stop()
    site.end()
    if not await _stopped_in_time(daemon, serving):
        log.error("shutdown timed out; unfinished switches will resume on the next start",
                  seconds=STOP_WITHIN)  # fmt: skip
        os._exit(1)  # an orderly exit could hang forever, for example on the disk of the store
    exit_soon(int(restart))
    turns.close()
    if spans is not None:
        await asyncio.to_thread(spans.close)
    log.info("stopped")
    return restart


def exit_soon(status: int) -> None:
    """Exit after ``EXIT_WITHIN`` seconds at the latest: by default, Python waits for all threads."""
    timer = threading.Timer(EXIT_WITHIN, os._exit, (status,))
    timer.daemon = True
    timer.start()


async def _stopped_in_time(daemon: Daemon, serving: asyncio.Task[None]) -> bool:
    """Return whether the daemon has stopped in time."""
    try:
        async with asyncio.timeout(STOP_WITHIN):
            await daemon.stop()
            await serving
    except TimeoutError:
        return False
    return True


class PollSchedule:
    """The schedule of a daemon, which is adjusted to its configuration."""

    def __init__(self, daemon: Daemon) -> None:
        self._daemon = daemon
        self._schedule = Schedule(self._skipped)
        self._polled: dict[str, float] = {}
        self._paced = (0.0, 0.0, 0.0)
        self._log = daemon.settings.log
        self._first_polls: set[asyncio.Task[None]] = set()
        self._slots = asyncio.Semaphore(FIRST_POLLS_AT_ONCE)
        self._polling: set[str] = set()
        daemon.refitted = self.follow

    def start(self, reading: "ConfigReloader") -> None:
        """Start the schedule, including the check of the configuration file."""
        self.follow()
        self._schedule.every(CONFIG_CHECK_EVERY, CONFIG, reading.check, spread=False)
        self._schedule.every(GIVE_BACK_EVERY, MEMORY, give_back)
        self._schedule.start()

    def follow(self) -> None:
        """Adjust polls, intervals and logging to the configuration in use."""
        daemon, timing = self._daemon, self._daemon.fleet.timing
        targets = dict(daemon.targets)
        for name in self._polled.keys() - targets.keys():
            self._schedule.drop(name)
        for name, seconds in targets.items():
            if self._polled.get(name) != seconds:
                self._schedule.every(seconds, name, functools.partial(self._poll, name))
        if new := [name for name in targets if name not in self._polled]:
            task = asyncio.create_task(self._poll_at_once(new))
            self._first_polls.add(task)
            task.add_done_callback(self._first_polls.discard)
        self._polled = targets
        paced = (timing.cycle, timing.lease, timing.poll)
        if paced != self._paced:
            turn = functools.partial(without_collection, daemon.take_turn)
            self._schedule.every(timing.cycle, CYCLE, turn, spread=False)
            self._schedule.every(timing.lease * RETRY_SHARE, LEASE, daemon.renew)
            self._schedule.every(timing.cycle, FOLLOW_UP, daemon.look_after_jobs)
            self._schedule.every(timing.cycle, JOB_LOG, daemon.keep_job_log)
            self._paced = paced
        if daemon.settings.log != self._log:
            configure(daemon.settings.log)
            self._log = daemon.settings.log

    async def _poll_at_once(self, targets: Sequence[str]) -> None:
        """Poll new targets without waiting for their turn, and run an extra cycle to show the result."""

        async def first_poll(target: str) -> None:
            async with self._slots:
                stats = self._daemon.board.polls.get(target)
                if stats is not None and not stats.polls:
                    await self._poll(target)

        # The other sources go first: they are few, and would otherwise wait behind every cluster.
        ordered = sorted(targets, key=lambda target: target.startswith("cluster/"))
        for error in filter(None, await asyncio.gather(*map(first_poll, ordered), return_exceptions=True)):
            log.error("first poll failed", error=repr(error))
        await asyncio.shield(without_collection(self._daemon.take_turn))  # ``stop`` must not cut a cycle short

    async def _poll(self, target: str) -> None:
        """Poll a target, unless its first poll and its regular turn coincide."""
        if target in self._polling:
            return
        self._polling.add(target)
        try:
            await self._daemon.poll(target)
        finally:
            self._polling.discard(target)

    def stop(self) -> None:
        """Start no more jobs."""
        self._schedule.stop()
        for task in self._first_polls:
            task.cancel()

    def close(self) -> None:
        """Close the schedule."""
        self._schedule.close()

    def _skipped(self, name: str) -> None:
        if name not in {CYCLE, LEASE, FOLLOW_UP, JOB_LOG, CONFIG, MEMORY}:
            self._daemon.board.skipped(name)


class ConfigReloader:
    """Reloads the configuration file after a change, or at once on request."""

    def __init__(self, daemon: Daemon, settings: Settings) -> None:
        self._daemon = daemon
        self._path = settings.source
        self._file = ConfigFile(settings.source, settings.digest)
        self._one = asyncio.Lock()
        self._tasks: set[asyncio.Task[None]] = set()

    async def check(self) -> None:
        """Load the file if it has changed and is not being written any more."""
        if await run_in_thread(self._file.changed):
            await self._read()

    def now(self) -> None:
        """Load the file at once."""
        log.info("SIGHUP received; reloading the configuration")
        task = asyncio.create_task(self._at_once())
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _at_once(self) -> None:
        await run_in_thread(self._file.taken)
        await self._read()

    async def _read(self) -> None:
        async with self._one:
            try:
                self._daemon.apply_settings(await run_in_thread(load, self._path))
            except ConfigError as error:
                first, *others = error.problems
                self._daemon.refuse(f"{first}{f' (and {len(others)} more)' if others else ''}")
            except MonitorError as error:
                self._daemon.refuse(str(error))


def _listen(reading: ConfigReloader) -> asyncio.Event:
    """Install the signal handlers; the returned event is set by the first SIGTERM or SIGINT."""
    stop, loop = asyncio.Event(), asyncio.get_running_loop()

    def on_signal(number: signal.Signals) -> None:
        if stop.is_set():
            log.warning("second signal received; exiting now", signal=number.name)
            os._exit(128 + number)
        stop.set()

    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, on_signal, number)
    loop.add_signal_handler(signal.SIGHUP, reading.now)
    return stop


async def _wait_for_stop(stop: asyncio.Event) -> bool:
    """Wait for the event or for a large backward step of the wall clock; return True for the latter."""
    offset = wall_offset()
    while not stop.is_set():
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(CONFIG_CHECK_EVERY):
                await stop.wait()
        before, offset = offset, wall_offset()
        if not stop.is_set() and before - offset > SET_BACK:
            log.warning("system clock jumped backwards; restarting", seconds=round(before - offset))
            stop.set()
            return True
    return False
