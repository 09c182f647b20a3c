"""A clock that moves only when a test advances it."""

import asyncio
from collections.abc import Callable


class FakeClock:
    """Implements ``ports.Clock``. ``sleep`` advances it.

    Attributes:
        slept: the seconds of each ``sleep``.
        on_sleep: called after each ``sleep``, so that a test can change the world meanwhile.
    """

    def __init__(self, start: float = 1_000_000.0) -> None:
        self.at = start
        self.slept: list[float] = []
        self.on_sleep: Callable[[], None] = lambda: None

    def now(self) -> float:
        return self.at

    def advance(self, seconds: float) -> None:
        self.at += seconds

    def jump(self) -> float:
        return 0.0

    def steady(self) -> float:
        return self.at

    async def sleep(self, seconds: float) -> None:
        self.slept.append(seconds)
        await asyncio.sleep(0)
        self.at += seconds
        self.on_sleep()
