"""The chart of an incident: the queued and running jobs of its pools, with its switches and re-runs."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import Final

from monitor.model.curve import Counts
from monitor.model.records import JobIncident
from monitor.model.switch import HistoryEntry, Intent
from monitor.model.text import DAY
from monitor.records.archive import DAYS, HOURS, Archive, Part
from monitor.records.incidents.tracker import RESOLVED_AFTER
from monitor.records.samples.curves import LEAD_IN, total
from monitor.records.schema import IncidentSeriesDoc, JobCountsDoc, MarkDoc

RERUN_BEGUN: Final = "rescue begun"
RERUN_ENDED: Final = "rescue ended"
"""The history's entries about a re-run."""

_MARGIN: Final = 0.15
"""Share of an incident's duration that its chart shows on each side."""


def switches_of(incident: JobIncident, switches: Iterable[Intent]) -> list[Intent]:
    """Return the switches that began during an incident. The record names only its first ones."""
    return [
        switch
        for switch in switches
        if switch.id in incident.switches
        or (incident.started_at <= switch.created_at <= incident.affected_at and {*switch.pools} & {*incident.pools})
    ]


async def incident_series(
    archive: Archive, incident: JobIncident, switches: Iterable[Intent], history: Iterable[HistoryEntry], now: float
) -> IncidentSeriesDoc:
    """Return an incident's chart; raises the store's errors."""
    marks = [
        MarkDoc(switch.created_at, switch.kind, switch.id, list(switch.source), list(switch.target))
        for switch in switches_of(incident, switches)
    ]
    reruns = sorted(
        entry.at
        for entry in history
        if entry.what == RERUN_BEGUN
        and incident.started_at <= entry.at <= (incident.closed_at or now)
        and (not entry.pool or {*entry.pools} & {*incident.pools})
    )
    since, until = _period(incident, [*(mark.at for mark in marks), *reruns], now)
    if (curve := (await archive.curves()).get(incident.id)) is not None:
        step = curve.step
        counts = {curve.since + number * step: found for number, found in enumerate(curve.counts)}
        since = max(since, curve.since)
    else:
        step, counts = await _from_samples(archive, incident.pools, since, until, now)
        since, until = since // step * step - step, min(now, until // step * step + 2 * step)
    return IncidentSeriesDoc(
        incident=incident.id,
        pools=list(incident.pools),
        since=since,
        until=until,
        step=step,
        points=[JobCountsDoc(at, *counts[at]) for at in sorted(counts) if since - step < at < until],
        marks=[mark for mark in marks if mark.at <= until],
        reruns=[at for at in reruns if at <= until],
    )


def _period(incident: JobIncident, events: Sequence[float], now: float) -> tuple[float, float]:
    """Return the time that the chart shows. A failback days later would leave no room for the outage."""
    soon_after = (at for at in events if at <= incident.affected_at + RESOLVED_AFTER)
    end = now if incident.jobs_wait else max([incident.affected_at, *soon_after])
    margin = max(LEAD_IN / 4, _MARGIN * (end - incident.started_at))
    return incident.started_at - margin, min(now, end + min(margin, RESOLVED_AFTER))


async def _from_samples(
    archive: Archive, pools: Sequence[str], since: float, until: float, now: float
) -> tuple[int, dict[int, Counts]]:
    """Return the step and the counts for an incident without a curve, such as one from before an upgrade."""
    ring = HOURS if since > now - DAY else DAYS
    parts: defaultdict[int, list[Counts]] = defaultdict(list)

    def take(part: Part) -> None:
        for pool in pools:
            for at, sample in part.rows(pool).items():
                parts[at].append((sample.queued, sample.running))

    await archive.fold(ring, since - ring.step, min(now, until + 2 * ring.step), take)
    return ring.step, {at: total(counts) for at, counts in parts.items()}
