"""Simulated time for concurrent code, in which waits overlap as they do in real time.

An event loop whose clock jumps to the next timer as soon as no task is ready. CPU takes no time in it.
"""

import asyncio
import selectors
from collections.abc import Callable
from concurrent.futures import Executor
from typing import TypeVar, TypeVarTuple

from monitor.sim.timeline import SimClock

T = TypeVar("T")
Ts = TypeVarTuple("Ts")


class _Selector(selectors.DefaultSelector):
    """Waits for nothing but threads: every other wait is a jump of the loop's clock."""

    loop: "VirtualLoop"

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        found: list[tuple[selectors.SelectorKey, int]] = super().select(0.05 if self.loop.threads else 0)
        if not found and not self.loop.threads and timeout:
            self.loop.elapsed += timeout
        return found


class VirtualLoop(asyncio.SelectorEventLoop):
    """The loop; ``elapsed`` are the seconds that have passed in it, ``threads`` how many work for it now."""

    def __init__(self) -> None:
        self.elapsed, self.threads = 0.0, 0
        selector = _Selector()
        selector.loop = self
        super().__init__(selector)

    def time(self) -> float:
        """Virtual seconds since the loop was made."""
        return self.elapsed

    def run_in_executor(self, executor: Executor | None, func: Callable[[*Ts], T], *args: *Ts) -> asyncio.Future[T]:
        """As asyncio's; time stands still until the thread is done."""
        self.threads += 1
        future = super().run_in_executor(executor, func, *args)
        future.add_done_callback(self._thread_done)
        return future

    def _thread_done(self, _: asyncio.Future[T]) -> None:
        self.threads -= 1


class VirtualClock(SimClock):
    """The loop's time as a ``Clock`` and as a world's clock; the world advances with each request."""

    def __init__(self, loop: VirtualLoop) -> None:
        super().__init__()
        self._loop = loop

    def __call__(self) -> float:
        """Return the present instant."""
        return self.now()

    def now(self) -> float:
        """Return the present instant: the loop's time, on top of what was advanced by hand."""
        return self._now + self._loop.elapsed

    async def sleep(self, seconds: float) -> None:
        """Sleep in the loop's time, concurrently with other tasks."""
        await asyncio.sleep(seconds)
