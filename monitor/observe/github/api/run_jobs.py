"""Read the jobs of a run, in smaller pages if GitHub fails to build a large one.

A job is listed with all its steps. For a large run, a page of 100 can take GitHub so long that it answers 502 every
time (open-telemetry/opentelemetry-java-instrumentation#18649, MeltanoLabs/tap-github#461).
"""

from collections.abc import Awaitable, Callable
from typing import Final, TypeVar

from monitor.model.errors import Transient, Unreachable
from monitor.model.signal import UnknownCause
from monitor.observe.github.api.budget import Meter
from monitor.observe.github.api.client import PER_PAGE, GitHubClient
from monitor.observe.github.api.runs_api import JobEntry

PAGE_SIZES: Final = (PER_PAGE, 30, 10)

_MOST_REMEMBERED: Final = 1000

T = TypeVar("T")


async def with_smaller_pages(
    read: Callable[[int], Awaitable[T]], *, largest: int = PER_PAGE, after_timeout: bool = True
) -> T:
    """Return ``read(per_page)`` for the first page size that GitHub serves; raise the last error if it serves none.

    Args:
        read: reads the whole list, from its first page.
        largest: the size to begin with, one of ``PAGE_SIZES``.
        after_timeout: try again after a timeout too, not only after a server error.
    """
    for size in PAGE_SIZES[PAGE_SIZES.index(largest) : -1]:
        try:
            return await read(size)
        except Transient as error:
            may_help = after_timeout if isinstance(error, Unreachable) else error.cause is UnknownCause.SERVER_ERROR
            if error.retry_after is not None or not may_help:
                raise
    return await read(PAGE_SIZES[-1])


async def read_latest_jobs(
    client: GitHubClient, path: str, *, fresh: bool = False, most: int | None = None, meter: Meter | None = None
) -> tuple[JobEntry, ...]:
    """Return the newest execution of each job at a ``jobs_path``. Arguments and errors are those of ``pages``."""
    sizes = client.job_page_sizes

    async def read(size: int) -> tuple[JobEntry, ...]:
        # Noted before the request, so that a poll which runs out of time continues with this size.
        if size < PER_PAGE:
            sizes[path] = size
        if len(sizes) > _MOST_REMEMBERED:
            del sizes[next(iter(sizes))]
        query: dict[str, str | int] = {"filter": "latest", "per_page": size}
        return await client.pages(path, "jobs", query, shape=JobEntry, fresh=fresh, most=most, meter=meter)

    try:
        # The cycle waits for a fresh reading, and must not wait for three timeouts.
        return await with_smaller_pages(read, largest=sizes.get(path, PER_PAGE), after_timeout=not fresh)
    except Transient:
        sizes.pop(path, None)  # the size was not the problem
        raise
