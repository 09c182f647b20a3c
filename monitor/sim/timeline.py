"""Simulated time: a clock that only moves when it is advanced, and events that run in a fixed order."""

import heapq
import random
from collections.abc import Callable
from datetime import UTC, datetime
from email.utils import formatdate
from functools import lru_cache


class SimClock:
    """Simulated time: implements the ``Clock`` port, and can be passed to a ``World`` as its clock.

    Args:
        start: seconds since the epoch at which it starts; the default is an arbitrary whole hour.

    Attributes:
        moved: functions called after each advance, such as a world's ``step``, so that the world is up to date when a
            ``sleep`` returns.
    """

    def __init__(self, start: float = 1_800_000_000.0) -> None:
        self._now = start
        self._jump = 0.0
        self.moved: list[Callable[[], object]] = []

    def __call__(self) -> float:
        """Return ``now()``, because a ``World`` calls its clock."""
        return self._now

    def now(self) -> float:
        """Return the current time in seconds since the epoch."""
        return self._now

    def advance(self, seconds: float) -> float:
        """Advance by ``seconds`` and return the new time; ValueError if they are negative."""
        if seconds < 0:
            raise ValueError(f"can't move time backwards ({seconds}s)")
        self._now += seconds
        for callback in self.moved:
            callback()
        return self._now

    def leap(self, seconds: float) -> None:
        """Simulate a change of the wall clock by ``seconds``, which the next ``jump`` reports."""
        self._jump += seconds

    def jump(self) -> float:
        """Return by how many seconds the wall clock was changed since the last call."""
        jumped, self._jump = self._jump, 0.0
        return jumped

    def steady(self) -> float:
        """Return ``now()``, as simulated time is never set."""
        return self._now

    async def sleep(self, seconds: float) -> None:
        """Advance by ``seconds`` and return at once."""
        self.advance(max(0.0, seconds))


Action = Callable[[], None]

_SAFE_ALPHABET = "bcdfghjklmnpqrstvwxz2456789"


class Timeline:
    """Runs events in the order of their time; events of the same time in the order in which they were scheduled.

    Args:
        clock: returns seconds since the epoch; must not run backwards.
        pace: speed of simulated time relative to the clock; with 20, a simulated minute takes 3 clock seconds.
        seed: of all random numbers in the world.

    Attributes:
        now: time of the current event, or of the last ``step``.
    """

    def __init__(self, clock: Callable[[], float], *, pace: float = 1.0, seed: int = 0) -> None:
        if pace <= 0:
            raise ValueError("pace must be positive")
        self._clock = clock
        self._queue: list[tuple[float, int, Action]] = []
        self._order = 0
        self._stepping = False
        self._seed = seed
        self.pace = pace
        self.random = random.Random(seed)  # noqa: S311 - the simulation must repeat itself
        self.now = clock()

    def stream(self, name: str) -> random.Random:
        """Return random numbers that depend only on the seed and the name, not on what happens in the world."""
        return random.Random(f"{self._seed} {name}")  # noqa: S311 - the simulation must repeat itself

    def paced(self, seconds: float) -> float:
        """Convert simulated seconds to clock seconds."""
        return seconds / self.pace

    def after(self, seconds: float, action: Action) -> None:
        """Schedule ``action`` in ``seconds`` simulated seconds."""
        self._order += 1
        heapq.heappush(self._queue, (self.now + seconds / self.pace, self._order, action))

    def step(self) -> None:
        """Run all due events. If an event calls it, it does nothing."""
        if self._stepping:
            return
        self._stepping = True
        try:
            self._run(self._clock())
        finally:
            self._stepping = False

    def _run(self, until: float) -> None:
        while self._queue and self._queue[0][0] <= until:
            self.now, _, action = heapq.heappop(self._queue)
            action()
        self.now = max(self.now, until)

    def suffix(self, length: int = 5) -> str:
        """Return a random suffix like those of Kubernetes' ``generateName``."""
        return "".join(self.random.choices(_SAFE_ALPHABET, k=length))

    def uuid(self) -> str:
        """Return a random UUID."""
        text = f"{self.random.getrandbits(128):032x}"
        return f"{text[:8]}-{text[8:12]}-4{text[13:16]}-a{text[17:20]}-{text[20:]}"


def rfc3339(at: float) -> str:
    """Format a time as GitHub and Kubernetes do: UTC, whole seconds."""
    return _written(int(at))


@lru_cache(maxsize=64)
def http_date(at: int) -> str:
    """Format a time as in the ``Date`` header."""
    return formatdate(at, usegmt=True)


@lru_cache(maxsize=4096)
def _written(at: int) -> str:
    return datetime.fromtimestamp(at, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
