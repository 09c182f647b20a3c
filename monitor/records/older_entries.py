"""Read the history entries in which older versions stored values as sentences."""

import re
from dataclasses import replace

from monitor.model.switch import HistoryEntry

_VERDICT = re.compile(r"(?:Previously [a-z]+\.|was [a-z ]+:) ([A-Z]\w+): (.*)", re.DOTALL)
_ROUTE = re.compile(r"^(?:proposed: )?move \S+ from \S+ to \S+: ")


def in_present_form(entry: HistoryEntry) -> HistoryEntry:
    """Return a history entry as this version would have written it."""
    if found := _VERDICT.fullmatch(entry.sentence):
        return replace(entry, code=found[1], sentence=found[2])
    return replace(entry, sentence=without_route(entry.sentence).removeprefix("Started monitoring. "))


def without_route(reason: str) -> str:
    """Return the reason for a switch without ``move linux from eu-west to us-east: ``, which has fields of its own."""
    return _ROUTE.sub("", reason)


def cause_and_remedy(entry: HistoryEntry) -> tuple[str, str]:
    """Return the two parts of an incident's entry. Today's entries have only the cause."""
    cause, _, remedy = entry.sentence.partition(". ")
    return cause, remedy
