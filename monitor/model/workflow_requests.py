"""The runner groups and labels that workflow files ask for, and which of them tie a job to one member of a pool."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from monitor.model.github import folded


@dataclass(frozen=True, slots=True)
class WorkflowRequests:
    """What the workflows of some repositories have in ``runs-on``.

    Attributes:
        groups: the files, as ``OWNER/REPO/FILE``, by the case-folded name of the runner group; ``labels`` likewise.
        read: full names of the repositories whose workflows were read; ``unread`` has the others.
    """

    groups: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    labels: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    read: tuple[str, ...] = ()
    unread: tuple[str, ...] = ()

    def pins(self, groups: Iterable[str], labels: Sequence[Iterable[str]]) -> Iterator[tuple[str, tuple[str, ...]]]:
        """Yield each group or label that keeps jobs from failing over, such as ``group north``, with its files.

        Args:
            groups: the runner groups of a pool's members.
            labels: all labels of each member, including its name.
        """
        for group in dict.fromkeys(groups):
            names = (f"{prefix}{group.casefold()}" for prefix in ("", "org/", "ent/"))
            if files := tuple(file for name in names for file in self.groups.get(name, ())):
                yield f"group {group}", files
        offered = [folded(own) for own in labels]
        for label in sorted(frozenset[str]().union(*offered) & self.labels.keys()):
            if not all(label in own for own in offered):
                yield f"label {label}", self.labels[label]
