"""Keep the discovered scale sets in a part of the archive, for the next leader and for commands."""

import zlib
from collections.abc import Sequence
from typing import Final

import msgspec
import structlog

from monitor.model.coverage import Installation
from monitor.model.errors import Permanent
from monitor.model.ports import Archived

log = structlog.get_logger(__name__)

DISCOVERED: Final = "discovered"


async def read_discovered(store: Archived) -> tuple[Installation, ...]:
    """Return the stored scale sets; none if they can never be read.

    Raises:
        MonitorError: the store can't be read now.
    """
    try:
        data = await store.archived(DISCOVERED)
        return msgspec.msgpack.decode(zlib.decompress(data), type=tuple[Installation, ...]) if data else ()
    except (Permanent, zlib.error, ValueError, msgspec.DecodeError) as error:
        log.warning("failed to read discovered scale sets; discovering them again", reason=str(error))
        return ()


async def write_discovered(store: Archived, scale_sets: Sequence[Installation]) -> None:
    """Replace the stored scale sets; raise a MonitorError if that fails."""
    await store.archive(DISCOVERED, zlib.compress(msgspec.msgpack.encode(scale_sets)))
