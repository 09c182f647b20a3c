"""Session conflicts as lines for a terminal: which listener holds the session, and which ones crash-loop."""

from collections.abc import Iterator, Sequence

from monitor.model.text import count, name_list, quoted
from monitor.status.schema import ConflictDoc
from monitor.system.terminal import Line

_STYLES = {"holds": "green", "refused": "bold red", "restarting": "bold red", "unknown": "magenta"}


def conflict_summary(conflicts: Sequence[ConflictDoc], most: int | None) -> Iterator[Line]:
    """Yield the first ``most`` conflicts in short. Those of several pools with the same listeners' states are one."""
    alike: dict[object, list[ConflictDoc]] = {}
    for conflict in conflicts:
        states = tuple((contender.place, contender.state) for contender in conflict.contenders)
        alike.setdefault((conflict.code, states), []).append(conflict)
    groups = list(alike.values())
    for same in groups[:most]:
        first = same[0]
        pools = name_list([pool for conflict in same for pool in conflict.pools])
        yield Line(f"{first.title}: {pools}", lead="! ", style="yellow")
        yield from contender_lines(first, starts=len(same) == 1)
        if first.warning:
            yield Line(first.warning, indent=2)
        yield Line(f"arc-monitor explain {quoted(first.pools[0])}", indent=2, lead="Safe fix: $ ", whole=True)
    if hidden := sum(map(len, groups[len(groups[:most]) :])):
        yield Line(f"... and {count(hidden, 'more session conflict')}")


def contender_lines(conflict: ConflictDoc, *, starts: bool = True, names: bool = False) -> Iterator[Line]:
    """Yield a line for each listener; with ``names``, also one with the names of its objects."""
    width = max(len(contender.place) for contender in conflict.contenders)
    for contender in conflict.contenders:
        text = f"{contender.text}, {contender.starts}" if starts and contender.starts else contender.text
        style = _STYLES.get(contender.state, "yellow")
        yield Line(text, indent=2, lead=f"{contender.place:<{width}}  ", style=style, lead_style="bold")
        if names and contender.name:
            listener = f", listener {contender.listener}" if contender.listener else ""
            objects = f"{contender.namespace}/{contender.name}, runner group {contender.group}{listener}"
            yield Line(objects, indent=4, style="dim")
