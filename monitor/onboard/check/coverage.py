"""Name the scale sets that the daemon would not monitor. That changes no result, as the file may intend it."""

from collections.abc import Iterator
from dataclasses import replace

from monitor.discover.inventory import unmonitored, updated
from monitor.onboard.check.results import Area, Facts, Row
from monitor.records.coverage import REMEDIES, unmonitored_sentence


def coverage_rows(facts: Facts) -> Iterator[Row]:
    """Return a row for each reason for which scale sets are not monitored."""
    settings = replace(facts.settings, fleet=facts.settings.fleet.configured)
    for each in unmonitored(updated((), settings, facts.snapshot.clusters, facts.at), settings):
        yield Area("fleet").recommended("not monitored", unmonitored_sentence(each), REMEDIES[each.why])
