"""Collect the text that users see while a scenario is played."""

from collections.abc import Iterator

import msgspec

from monitor.model.status import Status
from monitor.notify.collect import alerts_of
from monitor.reports.report import incident
from monitor.status.build import document
from monitor.terminal.explain.text import answer, text

_CODES = frozenset({"attention", "name", "state", "what"})
"""Fields of the status document whose values are for programs, and can't change."""


class Output:
    """Follows the cycles of a daemon, and renders its reports whenever the situation changes.

    Attributes:
        texts: the distinct texts of the status document, ``explain``, the alerts and the incident reports.
    """

    def __init__(self) -> None:
        self.texts: set[str] = set()
        self._seen: set[object] = set()

    def see(self, status: Status) -> None:
        situation = (
            frozenset((finding.code, finding.subject) for finding in status.assessment.findings),
            tuple(verdict.health for verdict in status.assessment.verdicts.values()),
            tuple((each.code, *(block.code for block in each.blocks)) for each in status.decisions.values()),
            tuple(switch.phase for switch in status.switches),
        )
        if situation not in self._seen:
            self._seen.add(situation)
            self.texts.update(_texts(status))


def _texts(status: Status) -> Iterator[str]:
    shown = document(status)
    yield from _strings(msgspec.to_builtins(shown))
    for pool in shown.pools:
        yield from (line.text for line in text(answer(shown, pool.name)) if not line.whole)
    for alert in alerts_of(status, {}, status.at):
        yield from alert.annotations.values()
    for switch in status.switches:
        if not switch.running:
            yield incident(switch, status.history, pools=status.pools)


def _strings(value: object) -> Iterator[str]:
    if isinstance(value, dict):
        value = [item for key, item in value.items() if key not in _CODES]
    if isinstance(value, list | tuple):
        for item in value:
            yield from _strings(item)
    elif isinstance(value, str) and " " in value:
        yield value
