"""Keep the stored times by GitHub's clock, which all processes share.

The end of a drain, a cool-down or the deadline of a switch outlives the process that stored it. The next one may run on
a machine whose clock is an hour off.
"""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import fields, is_dataclass, replace
from typing import Any, Final, cast

from monitor.model.ports import Store
from monitor.model.request import Request, RequestState, with_times_moved
from monitor.model.switch import PoolState

_AS_WRITTEN: Final = frozenset({"publish", "published", "archive", "archived", "close"})
"""Methods without timestamps. Commands on the daemon's machine compare the age of its status with their clock."""


def by_server_time(store: Store, clock_error: Callable[[], float]) -> Store:
    """Return ``store`` with all timestamps in our clock's time, while the store keeps them in GitHub's time.

    Args:
        store: the store.
        clock_error: returns our clock minus GitHub's, in whole seconds; 0.0 if they agree or that is unknown.
    """
    return cast(Store, _ByServerTime(store, clock_error))


class _ByServerTime:
    """Converts arguments and results of every method: each float in them is a timestamp."""

    def __init__(self, store: Store, clock_error: Callable[[], float]) -> None:
        self._store = store
        self._clock_error = clock_error
        self._pools: tuple[object, float, Mapping[str, PoolState]] = (None, 0.0, {})

    async def pools(self) -> Mapping[str, PoolState]:
        """Return the pools. A cycle reads them several times, so they are converted only after a change."""
        error = self._clock_error()
        stored = await self._store.pools()
        if self._pools[0] is not stored or self._pools[1] != error:
            self._pools = stored, error, moved(stored, error) if error else stored
        return self._pools[2]

    def __getattr__(self, name: str) -> Any:
        method: Callable[..., Awaitable[Any]] = getattr(self._store, name)
        if name in _AS_WRITTEN:
            return method

        async def converted(*arguments: Any, **named: Any) -> Any:
            error = self._clock_error()
            if not error:
                return await method(*arguments, **named)
            return moved(await method(*moved(arguments, -error), **moved(named, -error)), error)

        return converted


def moved(value: Any, seconds: float) -> Any:
    """Return a stored value with all its timestamps shifted by ``seconds``."""
    if value is None or isinstance(value, str | int) or value == ():
        return value
    if isinstance(value, float):
        return value + seconds
    if isinstance(value, tuple | list):
        return tuple(moved(one, seconds) for one in value)
    if isinstance(value, Mapping):
        return {key: moved(one, seconds) for key, one in value.items()}
    if isinstance(value, Request):
        return _request(value, seconds)
    if is_dataclass(value) and not isinstance(value, type):
        before = {one.name: getattr(value, one.name) for one in fields(value)}
        changed = {name: after for name, one in before.items() if (after := moved(one, seconds)) is not one}
        return replace(value, **changed) if changed else value
    return value


def _request(request: Request, seconds: float) -> Request:
    """Return the request with its timestamps shifted.

    A command timestamps a new request with its own machine's clock, and the leader corrects for that. Only the times of
    a scheduled request are absolute, and are converted here.
    """
    new = request.state is RequestState.NEW
    if new and "at" not in request.arguments:
        return request
    return replace(with_times_moved(request, seconds), at=request.at if new else request.at + seconds)
