"""Cache of one connection's access lists. Polls and switches share it, so neither repeats a long read."""

import math
import re
from collections import Counter
from dataclasses import dataclass

from monitor.model.github import Repository

_GROUP = re.compile(r"/actions/runner-groups/(\d+)")


@dataclass(frozen=True, slots=True)
class WholeList:
    """A complete reading of an access list.

    Attributes:
        entries: sorted.
        private: ids of the private and internal repositories.
        ends: ids on the first and on the last page of a long list.
        at: when the reading ended.
        fresh: whether it was read for a switch: in one pass and bypassing every cache.
    """

    entries: tuple[Repository, ...]
    private: frozenset[int]
    ends: tuple[tuple[int, ...], tuple[int, ...]] = ((), ())
    at: float = -math.inf
    fresh: bool = False


class ListMemory:
    """Long access lists by group id.

    Attributes:
        long: the last complete reading of each, unless this connection has written to its group since.
        pages: their number of pages.
        writes: number of writes to each group; a reading that overlaps with one is not kept.
        unfiltered_for: the credentials that were seen to get whole lists.
    """

    def __init__(self) -> None:
        self.long: dict[int, WholeList] = {}
        self.pages: dict[int, int] = {}
        self.writes = Counter[int]()
        self.unfiltered_for = ""

    def written(self, path: str) -> None:
        """Forget the list of the group that a write to ``path`` may change."""
        if group := _GROUP.search(path):
            self.long.pop(int(group[1]), None)
            self.writes[int(group[1])] += 1

    def forget(self, group_id: int) -> None:
        """Forget a group that has no long list any more."""
        self.long.pop(group_id, None)
        self.pages.pop(group_id, None)
