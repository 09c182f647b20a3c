"""Group alerts into incidents: one for everything that belongs to an outage, whatever its faults are called.

An incident begins with its first alert. It ends when its faults are gone and the jobs of its pools run. Until its
failovers are taken back, and for some minutes in any case, further alerts of the same pools belong to it.
Chores never open, join or prolong one. What an incident did to jobs is measured in ``report.records``.
"""

import hashlib
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache, cached_property

from monitor.model.errors import MonitorError
from monitor.model.ports import Store
from monitor.model.status import Service, Status, Stretch
from monitor.model.switch import HistoryEntry, IncidentEvent, SwitchKind, incident_id, onset_of
from monitor.model.text import listed
from monitor.model.verdict import Health, Severity, Subject, SubjectKind
from monitor.report.alerts import INCIDENT, LOUDNESS
from monitor.report.notify.alert import (
    Alert,
    AlertUpdate,
    Incident,
    Key,
    group_of,
    loudest,
    summary_of,
    thread_of,
    urgency,
)
from monitor.report.notify.chores import of_chore

RELAPSE = 900.0
"""Seconds after its end for which a fault of the same pools belongs to the same incident."""

_RECALLED = 2000
"""History entries that a new leader reads to find the incidents before it."""

_MOST_POOLS = 50
"""Pools that a history entry names; with more it counts for all pools."""


@dataclass(frozen=True, slots=True)
class _Scope:
    """What an alert is about; without clusters it is about all clusters of its pools, or about GitHub."""

    pools: frozenset[str]
    clusters: frozenset[str]


@dataclass(slots=True, eq=False)
class _TrackedIncident:
    """An incident and its state.

    Attributes:
        since: when its first fault began, as far as known.
        pools: names of the affected pools; ``waiting`` are those whose jobs waited and have not been seen to run since.
        clusters: where its faults are.
        logged_titles: titles that are in the history since it began last.
        known: whether its beginning is in the history.
        eased_at: when the jobs of all its pools were last seen to run again.
        recalled_at: when it was read from the store; None once this process has an alert of it.
        ended_at: None while it lasts.
    """

    incident: Incident
    since: float
    pools: set[str]
    clusters: set[str]
    waiting: set[str] = field(default_factory=set)
    waited: set[str] = field(default_factory=set)
    logged_titles: set[str] = field(default_factory=set)
    known: bool = False
    eased_at: float = 0.0
    recalled_at: float | None = None
    ended_at: float | None = None


class Incidents:
    """The incidents of the leader, from cycle to cycle. ``recall`` reads those of an earlier process.

    Args:
        page_url: address of the status page; without one, alerts have no link to their incident.
    """

    def __init__(self, page_url: str) -> None:
        self._page_url = page_url.rstrip("/")
        self._tracked: dict[str, _TrackedIncident] = {}
        self._of: dict[Key, str] = {}
        self._recalled = False
        self._entries: list[HistoryEntry] = []

    @property
    def waiting(self) -> frozenset[str]:
        """Ids of the incidents during which jobs wait now."""
        return frozenset(name for name, tracked in self._tracked.items() if tracked.waiting)

    def forget(self) -> None:
        """Forget everything, as another process leads now."""
        self._tracked, self._of, self._recalled, self._entries = {}, {}, False, []

    async def recall(self, store: Store, status: Status) -> None:
        """Read the incidents of earlier processes, once."""
        if self._recalled:
            return
        try:
            entries, notices = await store.history(limit=_RECALLED), await store.notices()
        except MonitorError:
            return  # the next cycle tries again
        self._recalled = True
        left = {
            one.incident: Incident(one.incident, tuple(sorted(one.group.items())), one.thread)
            for one in notices
            if one.incident
        }
        found: dict[str, _TrackedIncident] = {}
        for entry in reversed(entries):
            if not entry.incident:
                continue
            pools = set(entry.pools) or {*status.fleet.pools}
            incident = left.get(entry.incident, Incident(entry.incident, ()))
            tracked = found.setdefault(
                entry.incident, _TrackedIncident(incident, onset_of(entry.incident) or entry.at, pools, set())
            )
            tracked.pools |= pools
            tracked.known = True
            tracked.logged_titles.add(entry.sentence.partition(": ")[0])  # as ``headline`` puts them together
            tracked.ended_at = entry.at if entry.what == IncidentEvent.OVER else None
            tracked.recalled_at = status.at
        # What this process has begun before it could read the store stays as it is.
        self._tracked = found | self._tracked

    def note_threads(self, threads: Mapping[str, str]) -> None:
        """Keep the messages at Slack, by incident, so that the next process goes on with them."""
        for name, thread in threads.items():
            if tracked := self._tracked.get(name):
                tracked.incident = replace(tracked.incident, thread=thread)

    async def save(self, store: Store) -> None:
        """Write what began, changed and ended into the history; after an error the next call tries again."""
        if not self._entries:
            return
        try:
            await store.record(*self._entries)
        except MonitorError:
            return
        self._entries = []

    def attach(
        self, active: Sequence[Alert], faults: Sequence[Alert], sent: Mapping[Key, Alert], status: Status
    ) -> list[Alert]:
        """Return the active alerts with their incidents, and those that must not end yet.

        Args:
            active: alerts that have lasted for long enough and that no other one explains.
            faults: all alerts, also those that have not lasted for long enough.
            sent: alerts that the receivers have, by thread.
            status: result of the cycle.
        """
        self._follow_jobs(status)
        places = _Places(status)
        known = _Index(self._tracked.values())
        placed: dict[Key, Alert] = {}
        for alert in sorted(active, key=urgency):
            thread = thread_of(alert.key)
            if thread not in placed:
                placed[thread] = self._placed(alert, thread, places, known, status)
        found = list(placed.values())
        self._log_causes((one for one in found if one.severity is not Severity.INFO), status)
        missing = [one for thread, one in sent.items() if thread not in placed and one.ends and one.incident]
        held = self._held(missing, found, sent, places.coming(faults)) if missing else []
        placed |= {thread_of(one.key): one for one in held}
        self._of = {thread: one.incident.id for thread, one in placed.items() if one.incident}
        self._end(placed.values(), status)
        return list(placed.values())

    def _follow_jobs(self, status: Status) -> None:
        """Note for each running incident which of its pools have jobs that wait.

        During a switch that is not known: it ends once a job has started at the target.
        """
        moving = {name for switch in status.running for name in switch.pools}
        for tracked in self._tracked.values():
            waited = bool(tracked.waited)
            for name in tracked.pools if tracked.ended_at is None else ():
                day = status.last_day.get(name, ())
                state = day[-1].state if day else Service.SERVES
                stands = state is Service.DOWN and not _starts(name, status)
                if stands or (name in moving and _stood_still(day, max(tracked.since, tracked.eased_at))):
                    tracked.waited.add(name)
                    tracked.waiting.add(name)
                elif name not in moving and state is not Service.UNKNOWN:
                    tracked.waiting.discard(name)
            if tracked.waited and not waited:
                self._note(tracked, IncidentEvent.WAITS, f"{listed(sorted(tracked.waited))} jobs are queuing", status)
            if tracked.waited and not tracked.waiting:
                self._note(
                    tracked, IncidentEvent.EASED, f"{listed(sorted(tracked.waited))} jobs are starting again", status
                )
                tracked.waited.clear()
                tracked.eased_at = status.at

    def _placed(self, alert: Alert, thread: Key, places: "_Places", known: "_Index", status: Status) -> Alert:
        """Return the alert with its incident, which begins now if there is none yet."""
        if of_chore(alert):
            return alert
        tracked = self._tracked.get(self._of.get(thread, ""))
        if tracked is not None and tracked.ended_at is None and tracked.recalled_at is None and tracked.incident.group:
            return self._joined(alert, tracked)
        scope = places.scope(alert)
        tracked = tracked or known.related(group_of(alert.key), scope)
        if not _lasts(alert):
            return self._joined(alert, tracked) if tracked else alert
        if tracked is None:
            tracked = self._begin(alert, scope, status)
        elif tracked.ended_at is not None or not tracked.incident.group:
            tracked.ended_at = None
            tracked.incident = replace(tracked.incident, group=group_of(alert.key))
        tracked.recalled_at = None
        tracked.pools |= scope.pools
        tracked.clusters |= scope.clusters
        known.add(tracked, scope.pools)
        return self._joined(alert, tracked)

    def _joined(self, alert: Alert, tracked: _TrackedIncident) -> Alert:
        """Return the alert with its incident and the address of its page."""
        url = f"{self._page_url}/incidents/{tracked.incident.id}"
        linked = {**alert.annotations, "incident": url} if self._page_url else alert.annotations
        return replace(alert, incident=tracked.incident, annotations=linked)

    def linked(self, update: AlertUpdate) -> AlertUpdate:
        """Return the update of an alert for Alertmanager, with the address of its incident if it has one."""
        tracked = self._tracked.get(self._of.get(thread_of(update.alert.key), ""))
        return replace(update, alert=self._joined(update.alert, tracked)) if tracked else update

    def _log_causes(self, found: Iterable[Alert], status: Status) -> None:
        """Note the beginning of each incident, and the faults that have come to it since."""
        new: dict[tuple[str, str], list[Alert]] = {}
        for alert in found:
            if alert.incident and alert.ends and alert.title not in self._tracked[alert.incident.id].logged_titles:
                new.setdefault((alert.incident.id, alert.title), []).append(alert)
        for (name, title), alerts in new.items():
            tracked = self._tracked[name]
            remedy = alerts[0].annotations.get("remedy", "")
            what = IncidentEvent.CHANGED if tracked.known else IncidentEvent.BEGAN
            self._note(tracked, what, ". ".join(filter(None, (summary_of(alerts), remedy))), status)
            tracked.known = True
            tracked.logged_titles.add(title)

    def _begin(self, alert: Alert, scope: _Scope, status: Status) -> _TrackedIncident:
        """Begin an incident, under the id that the records have for its jobs.

        Any other id sorts by time and follows from the alert, so that all replicas make the same.
        """
        group = group_of(alert.key)
        mark = hashlib.sha256(repr((group, sorted(scope.pools))).encode()).hexdigest()[:4]
        recorded = (
            one.id
            for one in status.records.incidents
            if scope.pools.intersection(one.open_pools) and one.id not in self._tracked
            if scope.clusters.intersection(one.clusters) or not one.clusters
        )
        incident = Incident(next(recorded, incident_id(min(alert.since, status.at), mark)), group)
        return self._tracked.setdefault(
            incident.id, _TrackedIncident(incident, alert.since, {*scope.pools}, {*scope.clusters})
        )

    def _held(
        self,
        missing: Iterable[Alert],
        found: Sequence[Alert],
        sent: Mapping[Key, Alert],
        coming: Callable[[_TrackedIncident], bool],
    ) -> list[Alert]:
        """Return the alerts that stay although their fault is gone or has another name.

        As long as jobs wait, an incident does not become less urgent. It does not end while another fault at the same
        place may become an alert, or waits to be sent.
        """
        kept: dict[str, list[Alert]] = {}
        lasting: dict[str, list[Alert]] = {}
        for one in found:
            if one.incident and _lasts(one):
                lasting.setdefault(one.incident.id, []).append(one)
        delivered = {name: [one for one in alerts if thread_of(one.key) in sent] for name, alerts in lasting.items()}
        loudness = {name: LOUDNESS.index(loudest(alerts)) for name, alerts in delivered.items() if alerts}
        for alert in sorted(missing, key=urgency):
            tracked = self._tracked.get(alert.incident.id if alert.incident else "")
            if tracked is None or not _lasts(alert):
                continue
            if alike := kept.get(tracked.incident.id):
                if (alert.title, alert.severity) == (alike[0].title, alike[0].severity):
                    alike.append(alert)
                continue
            name = tracked.incident.id
            if LOUDNESS.index(alert.severity) <= loudness.get(name, -1):
                continue
            waits_to_be_sent = len(lasting.get(name, ())) > len(delivered.get(name, ()))
            if tracked.waiting or waits_to_be_sent or (name not in loudness and coming(tracked)):
                kept[name] = [alert]
        return [alert for alike in kept.values() for alert in alike]

    def _end(self, found: Iterable[Alert], status: Status) -> None:
        """End the incidents without alerts, and forget those that are over in every way."""
        lasting = {one.incident.id for one in found if one.incident and _lasts(one)}
        for name, tracked in list(self._tracked.items()):
            if name in lasting or (tracked.recalled_at is not None and status.at - tracked.recalled_at < RELAPSE):
                continue  # the faults of an incident before this process have to last again before they are alerts
            if tracked.ended_at is None:
                tracked.ended_at = status.at
                tracked.logged_titles.clear()
                self._note(tracked, IncidentEvent.OVER, "All alerts resolved", status)
                tracked.waiting.clear()
                tracked.waited.clear()
            elif status.at - tracked.ended_at > RELAPSE and not _fenced(tracked, status):
                del self._tracked[name]

    def _note(self, tracked: _TrackedIncident, what: str, sentence: str, status: Status) -> None:
        if status.leader:
            pools = sorted(tracked.pools) if len(tracked.pools) <= _MOST_POOLS else []
            self._entries.append(
                HistoryEntry(status.at, ", ".join(pools), what, sentence, incident=tracked.incident.id)
            )


def merged(alerts: Iterable[Alert], labels: Mapping[str, str]) -> list[Alert]:
    """Return one alert for each incident, with the text of its most urgent fault, and alerts without an incident.

    Its labels change with its severity alone, as Alertmanager takes an alert with other labels for another one.

    Args:
        alerts: what is active; events, which have no end, are left out.
        labels: configured for every alert.
    """
    found: dict[str, list[Alert]] = {}
    alone = []
    for alert in alerts:
        if alert.ends and alert.incident:
            found.setdefault(alert.incident.id, []).append(alert)
        elif alert.ends:
            alone.append(alert)
    for name, same in found.items():
        first = min(same, key=urgency)
        if first.severity is Severity.INFO:  # the incident is over
            alone += same
            continue
        summary = summary_of([first, *(one for one in same if one.title == first.title and one is not first)])
        own = {"alertname": INCIDENT, "incident": name, "severity": first.severity}
        since = min(one.since for one in same)
        annotations = {**first.annotations, "summary": summary}
        alone.append(replace(first, labels={**labels, **own}, annotations=annotations, since=since))
    return alone


def _lasts(alert: Alert) -> bool:
    """Return whether an incident lasts as long as this alert."""
    return alert.ends and alert.severity is not Severity.INFO and not of_chore(alert)


def _stood_still(day: Sequence[Stretch], since: float) -> bool:
    """Return whether no cluster served a pool at some time after ``since``."""
    for stretch in reversed(day):
        if stretch.state is Service.DOWN:
            return True
        if stretch.since <= since:
            return False
    return False


def _starts(pool: str, status: Status) -> bool:
    """Return whether a job has started in a member that should serve since its fault was last seen.

    That is before the member counts as healthy again, which takes ``clear_after``.
    """
    state = status.pools.get(pool)
    for name in (f"{pool}@{cluster}" for cluster in state.open) if state else ():
        verdict = status.assessment.verdicts.get(Subject(SubjectKind.MEMBER, name))
        started = status.assessment.last_job_at.get(name)
        if verdict and verdict.seen is Health.HEALTHY and started is not None and started >= verdict.seen_since:
            return True
    return False


def _fenced(tracked: _TrackedIncident, status: Status) -> bool:
    """Return whether a failover since its beginning still keeps a cluster closed to one of its pools."""
    states = (status.pools[name] for name in tracked.pools if name in status.pools)
    return any(
        fence.kind is SwitchKind.FAILOVER and fence.since >= tracked.since for state in states for fence in state.fences
    )


class _Index:
    """Finds the incidents of a fault or of a pool, as a large outage has thousands of alerts."""

    def __init__(self, incidents: Iterable[_TrackedIncident]) -> None:
        self._by_group: dict[Key, _TrackedIncident] = {}
        self._by_pool: dict[str, list[_TrackedIncident]] = {}
        for tracked in incidents:
            self.add(tracked, tracked.pools)

    def add(self, tracked: _TrackedIncident, pools: Iterable[str]) -> None:
        """Add a new incident, or further pools of a known one."""
        if tracked.ended_at is None and tracked.incident.group:
            self._by_group.setdefault(tracked.incident.group, tracked)
        for pool in pools:
            known = self._by_pool.setdefault(pool, [])
            if tracked not in known:
                known.append(tracked)

    def related(self, group: Key, scope: _Scope) -> _TrackedIncident | None:
        """Return the incident of the same fault, or of the same pools at the same place or while jobs wait."""
        if found := self._by_group.get(group):
            return found
        for pool in sorted(scope.pools):
            for tracked in self._by_pool.get(pool, ()):
                # A fault of GitHub or of the daemon may show in any cluster, but only for as long as it lasts.
                anywhere = not tracked.clusters and (tracked.ended_at is None or not scope.clusters)
                if anywhere or tracked.clusters & scope.clusters or pool in tracked.waiting:
                    return tracked
        return None


class _Places:
    """Finds the pools and clusters that alerts are about."""

    def __init__(self, status: Status) -> None:
        self._status = status

    @cached_property
    def _in(self) -> Mapping[str, set[str]]:
        """Names of the pools in each cluster."""
        found: dict[str, set[str]] = {}
        for pool in self._status.fleet.pools.values():
            for member in pool.members:
                found.setdefault(member.cluster, set()).add(pool.name)
        return found

    def scope(self, alert: Alert) -> _Scope:
        """Return what an alert is about."""
        labels, pools = alert.labels, self._status.fleet.pools
        if "switch" in labels:
            switch = next((one for one in self._status.switches if one.id == labels["switch"]), None)
            return (
                _Scope(frozenset(switch.pools), frozenset(switch.source))
                if switch
                else _Scope(frozenset(), frozenset())
            )
        clusters = frozenset(filter(None, labels.get("cluster", "").split(",")))
        if name := labels.get("pool"):
            members = pools[name].members if name in pools else ()
            return _Scope(frozenset({name}), clusters or frozenset(member.cluster for member in members))
        if clusters:
            return _Scope(frozenset().union(*(self._in.get(one, ()) for one in clusters)), clusters)
        if labels.get("kind") == SubjectKind.GITHUB:
            behind = (pool.name for pool in pools.values() if pool.connection == labels.get("subject"))
            return _Scope(frozenset(behind), frozenset())
        return _Scope(frozenset(pools), frozenset())

    def coming(self, faults: Sequence[Alert]) -> Callable[[_TrackedIncident], bool]:
        """Return a function that says whether a fault of an incident's pools and clusters may become an alert."""

        @cache
        def by_pool() -> Mapping[str, set[str]]:
            clusters: dict[str, set[str]] = {}
            for alert in faults:
                if _lasts(alert):
                    scope = self.scope(alert)
                    for pool in scope.pools:
                        clusters.setdefault(pool, set()).update(scope.clusters)
            return clusters

        def found(tracked: _TrackedIncident) -> bool:
            places = (by_pool()[pool] for pool in tracked.pools if pool in by_pool())
            return any(not tracked.clusters or clusters & tracked.clusters for clusters in places)

        return found
