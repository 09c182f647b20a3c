"""The random id of a store, by which Prometheus distinguishes replicas from separate installations."""

import uuid
from typing import Final

from monitor.model.ports import Archived
from monitor.records.archive import packed, unpacked

KEY: Final = "store-id"


async def store_id(store: Archived, *, leader: bool) -> str:
    """Return the id, which the first leader creates; empty until then. Raises the store's errors."""
    known = unpacked(KEY, await store.archived(KEY), str) or ""
    if known or not leader:
        return known
    created = uuid.uuid4().hex[:16]
    await store.archive(KEY, packed(created))
    return created
