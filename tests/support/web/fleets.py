"""A small and a large fleet with open incidents and a checklist, built without running a daemon."""

from collections.abc import Sequence
from dataclasses import replace

from support import samples
from support.samples.fleet import CONNECTION, pool_of
from support.samples.healthy import with_finding

from monitor.model.fleet import Cluster, Fleet, Mode, Policy
from monitor.model.job_place import JobState
from monitor.model.records import Cause, Chore, Impact, IncidentState, JobIncident, PoolJobs, Records, UnfinishedJob
from monitor.model.service import Service
from monitor.model.status import Status
from monitor.model.switch import Proposal
from monitor.model.verdict import DecisionKind, Finding, GateState, Health, Severity, Subject, SubjectKind

CLUSTERS = [f"ci-{region}-{letter}" for region in ("use1", "usw2", "euw1", "apne1") for letter in "abc"]
TEAMS = ("payments", "search", "mobile", "data", "infra", "web", "ml", "identity", "billing", "growth", "ops", "qa")
KINDS = ("linux-small", "linux-large", "arm64", "dind", "gpu")

PENDING = Cause("RunnersPending", "Runners aren't starting", "14 runner pods are Pending: Insufficient cpu.")
DOWN = Cause("RegionDark", "A cluster is down", "ci-use1-a is down. Its API is unreachable, and 6 runners are offline.")
LISTENER = Cause("ListenerCrashLoop", "A listener is crashing", "The listener of ml-gpu was OOMKilled 6 times.")
FAILING = Cause("JobsFail", "Jobs are failing", "60% of the jobs in ci-usw2-c failed in the last 15 minutes.")
DENIED = "A cluster rejects the credentials"


def _jobs(service: Service, queued: int, since: float, running: int, limit: int) -> PoolJobs:
    waiting = (UnfinishedJob("", JobState.QUEUED, since),) * queued
    return PoolJobs(service, waiting, queue_known=True, running=running, limit=limit)


def loaded(status: Status) -> Status:
    """Return a sample with the records and service states that a daemon derives from its flows."""
    flows = {
        name: replace(flow, service=Service.SERVING if flow.running else Service.IDLE)
        for name, flow in status.assessment.flows.items()
    }
    by_pool = {name: _jobs(Service.SERVING, 0, 0.0, 1 + sum(name.encode()) % 17, 20) for name in status.fleet.pools}
    return replace(status, assessment=replace(status.assessment, flows=flows), records=Records(jobs=by_pool))


def with_incident(
    status: Status, pools: Sequence[str], cause: Cause, service: Service, queued: int, next_step: str = ""
) -> Status:
    """Return the status with an open incident in the first cluster of these pools; each has ``queued`` jobs."""
    began, cluster = status.at - 420 - len(status.records.incidents), status.pools[pools[0]].open[0]
    jobs = queued * len(pools)
    incident = JobIncident(
        f"i-{began:.0f}-0a1b",
        IncidentState.ONGOING,
        began,
        status.at,
        status.at,
        tuple(pools),
        tuple(pools),
        (cluster,),
        cause,
        Impact(jobs, 410.0, jobs * 200.0, queued=jobs),
        Severity.PAGE,
        next_step or f"See the details: `arc-monitor explain {pools[0]}`",
    )
    by_pool = {**status.records.jobs, **dict.fromkeys(pools, _jobs(service, queued, status.at - 410.0, 0, 20))}
    flows = dict(status.assessment.flows)
    flows |= {name: replace(flows[name], service=service) for name in (f"{pool}@{cluster}" for pool in pools)}
    records = replace(status.records, incidents=(*status.records.incidents, incident), jobs=by_pool)
    return replace(status, records=records, assessment=replace(status.assessment, flows=flows))


def _with_finding(status: Status, found: Finding, *, since: float) -> Status:
    """Return the status with a finding, and with the jobs that it had."""
    return replace(with_finding(status, found, since=since), records=status.records)


def with_chore(status: Status, code: str, title: str, subjects: Sequence[str], next_step: str) -> Status:
    """Return the status with one more line on its checklist."""
    chore = Chore(code, title, Severity.TICKET, tuple(subjects), f"Seen in {subjects[0]}.", next_step, status.at - 900)
    return replace(status, records=replace(status.records, checklist=(*status.records.checklist, chore)))


def _untested(status: Status) -> Status:
    standbys = [f"{name}@{pool.members[1].cluster}" for name, pool in status.fleet.pools.items()]
    return with_chore(status, "StandbyUntested", "Untested standby", standbys, "Run `arc-monitor drill`")


def small(now: float) -> Status:
    """Return three pools, of which one is stalled and waits for the approval of its failover."""
    return _untested(with_incident(loaded(samples.half_dead(now)), ["linux-x64"], PENDING, Service.STALLED, 14))


def overflowing(now: float) -> Status:
    """Return three healthy pools. linux-x64 is full, so its standby is open and its active member sheds load."""
    status = loaded(samples.all_healthy(now))
    state = replace(status.pools["linux-x64"], open=("west-1",), overflow=("west-1",), shed=("east-1",))
    gates = {**status.assessment.gates, "linux-x64@east-1": GateState.SHUT, "linux-x64@west-1": GateState.OPEN}
    by_pool = {**status.records.jobs, "linux-x64": _jobs(Service.FULL, 3, now - 20.0, 26, 40)}
    return replace(
        status,
        pools={**status.pools, "linux-x64": state},
        assessment=replace(status.assessment, gates=gates),
        records=replace(status.records, jobs=by_pool),
    )


def healthy_day(now: float) -> Status:
    """Return 60 healthy pools in 12 clusters."""
    pools = [
        pool_of(f"{team}-{kind}", [CLUSTERS[number], CLUSTERS[(number + 3) % 12]], Policy(mode=Mode.AUTO))
        for number, team in enumerate(TEAMS)
        for kind in KINDS
    ]
    fleet = Fleet(
        clusters={name: Cluster(name, name.split("-")[1]) for name in CLUSTERS},
        pools={pool.name: pool for pool in pools},
        connections=(CONNECTION,),
    )
    return loaded(samples.all_healthy(now, fleet))


def busy_day(now: float) -> Status:
    """Return the 60 pools with one failover that waits for approval, one overflow, and a checklist."""
    status, pools = healthy_day(now), ("search-arm64", "search-dind")
    status = with_incident(status, pools, PENDING, Service.STALLED, 7)
    for pool in pools:
        subject = Subject(SubjectKind.MEMBER, f"{pool}@ci-use1-b")
        status = _with_finding(
            status, samples.finding(PENDING.code, subject, now, health=Health.FAILED), since=now - 400
        )
    source, target = ("ci-use1-b",), ("ci-usw2-b",)
    proposal = Proposal("p-01", pools[0], source, target, PENDING.code, PENDING.sentence, now - 240, now + 1560)
    decision = replace(status.decisions[pools[0]], kind=DecisionKind.PROPOSE, proposal=proposal.id, scope=pools[1:])
    full = "billing-linux-large"
    state = replace(status.pools[full], open=("ci-euw1-c", "ci-apne1-c"), overflow=("ci-apne1-c",))
    by_pool = {**status.records.jobs, full: _jobs(Service.FULL, 2, now - 15.0, 27, 40)}
    status = replace(
        status,
        proposals=(proposal,),
        decisions={**status.decisions, pools[0]: decision},
        pools={**status.pools, full: state},
        records=replace(status.records, jobs=by_pool),
    )
    standbys = [f"data-{kind}@ci-euw1-a" for kind in KINDS]
    return with_chore(status, "StandbyUntested", "Untested standby", standbys, "Run `arc-monitor drill data-gpu`")


def large(now: float) -> Status:
    """Return the 60 pools with five problems: four incidents, and a cluster that can't be read."""
    status = healthy_day(now)
    for team, kinds, cause, service, queued in (
        ("payments", KINDS, DOWN, Service.DOWN, 4),
        ("search", KINDS, PENDING, Service.STALLED, 7),
        ("ml", ("gpu",), LISTENER, Service.DOWN, 2),
        ("web", KINDS, FAILING, Service.SERVING, 0),
    ):
        status = with_incident(status, [f"{team}-{kind}" for kind in kinds], cause, service, queued)
    broken = [(SubjectKind.CLUSTER, "ci-use1-a", DOWN)]
    broken += [(SubjectKind.MEMBER, f"search-{kind}@ci-use1-b", PENDING) for kind in KINDS]
    for kind, name, cause in broken:
        found = samples.finding(cause.code, Subject(kind, name), now, health=Health.FAILED, sentence=cause.sentence)
        status = _with_finding(status, found, since=now - 400)
    return _untested(with_chore(status, "ClusterAccessDenied", DENIED, ["ci-apne1-c"], "Renew the kubeconfig."))
