"""Read the review of a period from the store."""

from typing import TYPE_CHECKING

from monitor.cli.status_source import open_store
from monitor.records.archive import Archive
from monitor.records.review import review
from monitor.records.schema import ReviewDoc
from monitor.system.clock import SystemClock

if TYPE_CHECKING:
    from monitor.model.settings import Settings


async def read_review(settings: "Settings", seconds: float) -> ReviewDoc:
    """Return the review of the last ``seconds``; raises the store's errors."""
    store, now = open_store(settings), SystemClock().now()
    try:
        archive = Archive(store)
        return await review(archive, await archive.incidents(), settings.fleet, now - seconds, now)
    finally:
        await store.close()
