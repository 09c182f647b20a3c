"""Find the scale sets with different names that form a pool by a common label."""

from collections import defaultdict
from collections.abc import Sequence

from monitor.model.coverage import Installation
from monitor.model.kubernetes import ScaleSet

_GENERIC = frozenset({"self-hosted"})
"""Labels that many workflows combine with another label, so they don't identify a pool."""


def pool_labels(installed: Sequence[tuple[str, ScaleSet | Installation]]) -> list[str]:
    """Return the label of each scale set's pool: its name, unless it shares a label with other clusters' scale sets.

    A label forms a pool if no cluster has two scale sets with it, and it doesn't split scale sets of the same name.

    Args:
        installed: the scale sets of one GitHub URL, each with the name of its cluster.
    """
    names = [scale_set.scale_set_name for _, scale_set in installed]
    holders: dict[str, set[int]] = defaultdict(set)
    spelling: dict[str, str] = {}
    for index, (_, scale_set) in enumerate(installed):
        for label in (scale_set.scale_set_name, *scale_set.labels):
            holders[label.casefold()].add(index)
            spelling.setdefault(label.casefold(), label)

    def rank(label: str) -> tuple[int, int, int, str]:
        """Prefer the label of the most scale sets, then one that their names contain, then the most specific."""
        in_names = sum(label in names[index].casefold() for index in holders[label])
        return -len(holders[label]), -in_names, -len(label), label

    pools: dict[int, str] = {}
    for label in sorted(holders.keys() - _GENERIC, key=rank):
        family = holders[label]
        own_names = {names[index].casefold() for index in family}
        one_per_cluster = len({installed[index][0] for index in family}) == len(family)
        whole = family == {index for index, name in enumerate(names) if name.casefold() in own_names}
        if len(own_names) > 1 and one_per_cluster and whole and family.isdisjoint(pools):
            pools.update(dict.fromkeys(family, spelling[label]))
    return [pools.get(index, name) for index, name in enumerate(names)]
