"""Remove quoted log text from sentences for metrics, which are served without a token and kept by other systems."""

from collections.abc import Iterator

from monitor.assess import Memory
from monitor.model.board import Snapshot
from monitor.model.kubernetes import NO_POD
from monitor.model.pipeline import WITHHELD

OMITTED = "see the status page"


def log_quotes(snapshot: Snapshot, memory: Memory) -> Iterator[str]:
    """Yield the log lines of controllers, listeners and runners that a finding may quote."""
    for cluster in snapshot.clusters.values():
        yield from (scale_set.controller_error for scale_set in cluster.scale_sets or ())
        yield from (trouble.message for trouble in cluster.runner_troubles or () if trouble.reason == NO_POD)
        yield from (quote.text for answer in cluster.quotes for quote in answer.lines if quote.text != WITHHELD)
    for remembered in memory.clusters.values():
        for listener in remembered.listeners.values():
            yield from (ended.line for ended in (*listener.exits, listener.own_exit) if ended)


def without_log_quotes(sentences: list[str], snapshot: Snapshot, memory: Memory) -> list[str]:
    """Return the sentences with a pointer in place of each quote. Redaction can't recognize every secret in a log."""
    quotes = {quote.rstrip(". ") for quote in log_quotes(snapshot, memory)} - {""}
    for quote in sorted(quotes, key=len, reverse=True):  # one may be a part of another
        sentences = [sentence.replace(quote, OMITTED) for sentence in sentences]
    return sentences
