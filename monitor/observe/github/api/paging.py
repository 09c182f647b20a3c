"""Read a list by page number, so that the pages of a long one can be read in parallel and across polls."""

import math
from contextlib import nullcontext
from dataclasses import dataclass
from typing import Any, Generic

from monitor.model.errors import Transient
from monitor.model.signal import UnknownCause
from monitor.observe.github.api.budget import Meter
from monitor.observe.github.api.client import MAX_PAGES, PER_PAGE, GitHubClient, Item
from monitor.observe.github.api.responses import Reply, page_shape

SHORT = 3
"""Most pages of a short list, which is always read whole."""


@dataclass(frozen=True, slots=True)
class Pager(Generic[Item]):
    """Reads one list. Its methods raise as ``GitHubClient.pages``.

    Attributes:
        key: the list's name in the body.
        shape: msgspec type of one item.
        fresh: as for ``GitHubClient.get``.
    """

    client: GitHubClient
    path: str
    key: str
    shape: type[Item]
    fresh: bool = False

    async def first(self, meter: Meter | None = None) -> Reply[Any]:
        """Return the first page."""
        return await self._get({"per_page": PER_PAGE}, meter)

    def count(self, first: Reply[Any]) -> int:
        """Return the number of pages; 1 if the first one does not show it."""
        total: int = first.data.total_count or 0
        if total > MAX_PAGES * PER_PAGE:
            message = f"GET {self.path}: {total} {self.key} exceed the limit of {MAX_PAGES * PER_PAGE}"
            raise Transient(message, cause=UnknownCause.UNREADABLE)
        return max(1, math.ceil(total / PER_PAGE)) if len(first.data.items) == PER_PAGE else 1

    async def whole(self, first: Reply[Any], meter: Meter | None = None) -> tuple[Item, ...]:
        """Return all items, one page after the other."""
        return await self.client.pages(
            self.path, self.key, fresh=self.fresh, shape=self.shape, first=first, meter=meter
        )

    async def page(self, number: int, meter: Meter | None = None) -> Any:
        """Return a further page, with ``items`` and ``total_count``."""
        async with nullcontext() if self.fresh else self.client.in_bulk:
            return (await self._get({"per_page": PER_PAGE, "page": number}, meter)).data

    async def _get(self, params: dict[str, str | int], meter: Meter | None) -> Reply[Any]:
        shape = page_shape(self.key, self.shape)
        return await self.client.get(self.path, params, fresh=self.fresh, shape=shape, meter=meter)
