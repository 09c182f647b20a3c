"""Tables of ``replay`` and of ``explain --if``."""

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from rich.console import Group, RenderableType
from rich.text import Text

from monitor.model.text import ago, count, duration, plain
from monitor.model.verdict import Decision, DecisionKind
from monitor.replay import DecisionChange, ReplayedCycle
from monitor.system.terminal import Listing, date

_STYLES = {
    DecisionKind.SWITCH: "bold blue",
    DecisionKind.PROPOSE: "bold yellow",
    DecisionKind.HOLD: "yellow",
    DecisionKind.ALERT: "yellow",
}


def replay_table(changes: Sequence[DecisionChange], *, seconds: float, cycles: int) -> RenderableType:
    """Return the changes as a table, with a line for each pool beneath; ``seconds`` is the recording's length."""
    head = Text(f"{count(cycles, 'recorded cycle')} over {duration(seconds)}", style="bold")
    if not changes:
        return Group(head, Text("No action was needed, either as recorded or with this policy."))
    listing = Listing("When", "Pool", "Recorded", "With this policy", "Details")
    for change in changes:
        listing.add(
            Text(date(change.at)),
            Text(plain(change.pool)),
            _short(change.recorded),
            Text("same", style="dim") if not change.differs else _short(change.decided),
            Text("\n".join(plain(step.sentence) for step in _steps_of(change.decided))),
        )
    return Group(head, Text(), listing, Text(), *(Text(line) for line in _tally(changes)))


def replay_data(changes: Sequence[DecisionChange]) -> list[dict[str, Any]]:
    """Return the changes as plain data."""
    return [
        {
            "at": change.at,
            "pool": change.pool,
            "differs": change.differs,
            "recorded": _data(change.recorded) if change.recorded else None,
            "decided": _data(change.decided),
        }
        for change in changes
    ]


def _data(decision: Decision) -> dict[str, Any]:
    return {
        "kind": decision.kind.word,
        "code": decision.code,
        "sentence": decision.sentence,
        "source": list(decision.source),
        "target": list(decision.target),
        "blocks": [{"code": str(block.code), "sentence": block.sentence} for block in decision.blocks],
        "relief": _data(decision.relief) if decision.relief else None,
    }


def _steps_of(decision: Decision) -> tuple[Decision, ...]:
    """Return the decision and its routine switch; only the latter if there is nothing else to do."""
    if decision.relief is None:
        return (decision,)
    return (decision.relief,) if decision.kind is DecisionKind.NONE else (decision, decision.relief)


def _short(decision: Decision | None) -> Text:
    if decision is None:
        return Text("not monitored", style="dim")
    return Text("\n").join(_step(step, routine=step is decision.relief) for step in _steps_of(decision))


def _step(decision: Decision, *, routine: bool) -> Text:
    route = f" {', '.join(decision.source)} > {', '.join(decision.target) or 'no target'}" if decision.wanted else ""
    if routine:
        route = f" {', '.join((*decision.source, *decision.target))}"
    blocks = f" ({', '.join(str(block.code) for block in decision.blocks)})" if decision.blocks else ""
    return Text(plain(f"{decision.kind.word} {decision.code}{route}{blocks}"), style=_STYLES.get(decision.kind, ""))


def _tally(changes: Sequence[DecisionChange]) -> list[str]:
    lines = []
    for pool in dict.fromkeys(change.pool for change in changes):
        mine = [change for change in changes if change.pool == pool]
        then = sum(change.recorded is not None and change.recorded.kind is DecisionKind.SWITCH for change in mine)
        now = sum(change.decided.kind is DecisionKind.SWITCH for change in mine)
        held = Counter(str(block.code) for change in mine if change.decided.wanted for block in change.decided.blocks)
        named = "; blocked by " * bool(held) + ", ".join(f"{code} ({times}x)" for code, times in held.most_common())
        lines.append(f"{plain(pool)}: {_switches(then)} recorded, {_switches(now)} with this policy{named}")
    return lines


def _switches(number: int) -> str:
    return count(number, "switch", "switches")


@dataclass(frozen=True, slots=True)
class ImaginedChange:
    """A pool's decision from ``after`` seconds on."""

    pool: str
    after: float
    decision: Decision


def steps(walked: Iterable[ReplayedCycle], began: float, pools: Sequence[str]) -> tuple[ImaginedChange, ...]:
    """Return the changes of the pools' decisions, up to and including the first switch of each."""
    newest: dict[str, tuple[object, ...]] = {}
    switched: set[str] = set()
    found = []
    for each in walked:
        for pool in pools:
            decision = each.decided.get(pool)
            if decision is None or pool in switched:
                continue
            now = (
                decision.kind,
                decision.code,
                decision.source,
                decision.target,
                *(block.code for block in decision.blocks),
                decision.relief and (decision.relief.kind, decision.relief.target),
            )
            if newest.get(pool) != now:
                newest[pool] = now
                found.append(ImaginedChange(pool, each.frame.at - began, decision))
            if decision.kind is DecisionKind.SWITCH:
                switched.add(pool)
    return tuple(found)


def imagined_text(
    changes: Sequence[ImaginedChange], faults: Sequence[str], seen_at: float, now: float, horizon: float
) -> RenderableType:
    """Return the steps as a table, with a sentence for each pool beneath."""
    head = Text(f"Simulating {' and '.join(faults)}", style="bold")
    listing = Listing("After", "Pool", "Decision", "Details")
    for step in changes:
        decision = step.decision
        for part in _steps_of(decision):
            words = [part.sentence, *(f"Blocked ({block.code}): {block.sentence}" for block in part.blocks)]
            cells = (duration(step.after), step.pool, f"{part.kind.word} {part.code}", "\n".join(words))
            listing.add(*(Text(plain(cell)) for cell in cells))
    last = {step.pool: step.decision for step in changes}
    ends = [Text(f"{plain(pool)}: {_end(decision, horizon)}") for pool, decision in last.items()]
    foot = Text(f"Based on data recorded {ago(seen_at, now)}. Nothing was changed.", style="dim")
    return Group(head, Text(), listing, Text(), *ends, foot)


def imagined_data(changes: Sequence[ImaginedChange]) -> list[dict[str, Any]]:
    """Return the steps as plain data."""
    return [{"pool": step.pool, "after": step.after, **_data(step.decision)} for step in changes]


def _end(decision: Decision, horizon: float) -> str:
    route = ", ".join(decision.source) + (f" to {', '.join(decision.target)}" if decision.target else "")
    match decision.kind:
        case DecisionKind.SWITCH:
            return f"would switch from {route}"
        case DecisionKind.PROPOSE:
            return f"a switch from {route} would need approval"
        case _ if decision.wanted:
            codes = ", ".join(str(block.code) for block in decision.blocks)
            return f"a switch from {route} would be blocked by {codes} (simulated {duration(horizon)})"
        case _:
            return f"no switch within the simulated {duration(horizon)}"
