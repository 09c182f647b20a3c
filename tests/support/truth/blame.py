"""The cause and the place that the daemon names are those of an injected fault."""

from collections.abc import Iterator

from support.truth import faults
from support.truth.case import AFTERMATH, LATE, SEVERAL, Case, lasting
from support.truth.happened import ActualEvents
from support.truth.said import Reported, Statement

from monitor.records.schema import IncidentDoc


def false_blame_of_github(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    for one in said.statements:
        if one.headline.whose == "github" and not happened.faults_in(one.at - AFTERMATH, one.at, faults.AT_GITHUB):
            yield Case("GitHub is blamed", one.at, one.headline.title)


def false_causes(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the incidents whose cause, clusters or pools are not those of what happened, in any cycle."""
    judged = set()
    for at, incident in said.incidents_shown():
        claim = (incident.id, incident.code, *incident.clusters, *incident.pools)
        if claim not in judged:
            judged.add(claim)
            yield from _false_cause(incident, at, happened)
            yield from _false_places(incident, at, happened)


def _false_cause(incident: IncidentDoc, at: float, happened: ActualEvents) -> Iterator[Case]:
    if incident.code in faults.NEED_NO_FAULT:
        return
    if incident.code == "RunnersPending" and {*incident.clusters} & {*happened.autoscaled}:
        return  # pods that wait for a new node need no fault
    names = {*faults.CAUSES.get(incident.code, ()), *faults.SYMPTOMS.get(incident.code, ())}
    fitting = happened.faults_in(incident.started_at - AFTERMATH, at, names)
    # An incident names no cluster if its cause is at GitHub.
    if not any(fault.clusters & {*(incident.clusters or happened.clusters)} for fault in fitting):
        yield Case("wrong cause", at, f"{incident.code} in {', '.join(incident.clusters)}; {incident.title}")


def _false_places(incident: IncidentDoc, at: float, happened: ActualEvents) -> Iterator[Case]:
    """Yield the incident's clusters and pools that had neither a fault, nor a job that was delayed or harmed."""
    injected = happened.faults_in(incident.started_at - AFTERMATH, at)
    jobs = [job for job in happened.attempts if job.suffered(incident.started_at, at)]
    # A job that no cluster has taken waits for any of them.
    clusters = {name for job in jobs for name in ([job.cluster] if job.assigned_at <= at else happened.clusters)}
    clusters.update(*(fault.clusters for fault in injected))
    if innocent := {*incident.clusters} - clusters:
        yield Case("wrong cluster", at, f"{min(innocent)}; {incident.title}")
    pools = {job.pool for job in jobs}.union(*({fault.pool} if fault.pool else happened.pools for fault in injected))
    if innocent := {*incident.pools} - pools:
        yield Case("wrong pool", at, f"{min(innocent)}; {incident.title}")


def missing_causes(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the incidents that don't name the cluster or the cause, although jobs are late behind a plain fault."""
    return lasting((one.at, _missing_cause(one, happened)) for one in said.samples())


def _missing_cause(one: Statement, happened: ActualEvents) -> Iterator[Case]:
    incidents = one.overview.incidents
    if not incidents or happened.faults_in(one.at - LATE, one.at, faults.HIDES_GITHUB | faults.AT_GITHUB):
        return
    late = happened.waiting(one.at, LATE)
    for fault in happened.faults_in(one.at, one.at, faults.PLAIN):
        behind = [job.cluster for job in late if fault.hits(job.pool, job.cluster) and job.queued_at >= fault.since]
        if len(behind) < SEVERAL:
            continue
        there = [incident for incident in incidents if {*incident.clusters} & {*behind}]
        if not there:
            yield Case("cluster not named", one.at, f"{fault.name} in {behind[0]}; {incidents[0].title}")
        elif not any(happened.faults_in(fault.since, one.at, faults.CAUSES.get(other.code, ())) for other in there):
            yield Case("cause not named", one.at, f"{fault.name} in {behind[0]}; {there[0].code}")
