"""Run coroutines together, and blocking functions in threads."""

import asyncio
import threading
from collections.abc import Callable, Coroutine, Iterable
from concurrent.futures import Future
from typing import Any, ParamSpec, TypeVar

P = ParamSpec("P")
T = TypeVar("T")


async def gather_all(parts: Iterable[Coroutine[Any, Any, T]]) -> list[T]:
    """Return all results in order. If a part fails, the others are cancelled and its error is raised."""
    waiting = tuple(parts)
    if len(waiting) <= 1:  # a single part needs no task of its own
        return [await part for part in waiting]
    try:
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(part) for part in waiting]
    except BaseExceptionGroup as failed:
        raise failed.exceptions[0] from None
    return [task.result() for task in tasks]


def start_thread(function: Callable[P, T], *args: P.args, **kwargs: P.kwargs) -> Future[T]:
    """Call a function that may hang in a thread of its own, which does not delay the exit of the interpreter."""
    future: Future[T] = Future()
    future.set_running_or_notify_cancel()

    def run() -> None:
        try:
            future.set_result(function(*args, **kwargs))
        except BaseException as error:  # noqa: BLE001 - raised where the result is awaited
            future.set_exception(error)

    threading.Thread(target=run, name=function.__name__, daemon=True).start()
    return future


async def run_in_thread(function: Callable[P, T], *args: P.args, **kwargs: P.kwargs) -> T:
    """Call a function that may hang in a thread of its own, and return its result.

    A read from an unreachable network drive can hang forever. In an executor it would block other calls, and the exit
    of the interpreter.
    """
    return await asyncio.wrap_future(start_thread(function, *args, **kwargs))
