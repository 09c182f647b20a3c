"""A healthy fleet, from which every other sample is derived."""

from dataclasses import replace

from support.samples.fleet import CONNECTION, NOW, REPOSITORIES, fleet
from support.samples.parts import verdict
from support.samples.switches import ended, history

from monitor import __version__
from monitor.model.board import ObserverObservation, Snapshot
from monitor.model.fleet import Fleet, Pool, Serve
from monitor.model.flow import Backlog, Flow, FlowState, JobCounts, Tally
from monitor.model.github import (
    GitHubObservation,
    QueuedJobs,
    RateBudget,
    RunnerCounts,
    RunnerGroup,
    ServiceStatus,
    StatusObservation,
    Visibility,
)
from monitor.model.kubernetes import ClusterObservation, Controller, RunnerSet, ScaleSet
from monitor.model.service import Service as State
from monitor.model.signal import Answer, Path, Signal
from monitor.model.status import Availability, PollStats, Recorded, Status, Stretch, SwitchTotals
from monitor.model.switch import PoolState
from monitor.model.verdict import (
    OBSERVER,
    Assessment,
    Check,
    Decision,
    DecisionKind,
    Finding,
    GateState,
    Readiness,
    Subject,
    SubjectKind,
)
from monitor.records.history import with_ended
from monitor.records.queue.record import record_jobs


def all_healthy(at: float = NOW, a_fleet: Fleet | None = None) -> Status:
    """Nothing is wrong."""
    a_fleet = a_fleet or fleet()
    states = {name: _state(pool) for name, pool in a_fleet.pools.items()}
    gates = {
        member.name: GateState.OPEN if member.cluster in states[member.pool].open else GateState.SHUT
        for member in a_fleet.members
    }
    switches = (ended(at),) if "linux-x64" in a_fleet.pools and "east-1" in a_fleet.clusters else ()
    status = Status(
        at=at,
        version=__version__,
        fleet=a_fleet,
        snapshot=_snapshot(at, a_fleet),
        assessment=Assessment(
            at=at,
            verdicts={subject: verdict(subject, at) for subject in _subjects(a_fleet)},
            gates=gates,
            readiness={name: _ready(name, at) for name, gate in gates.items() if gate is GateState.SHUT},
            last_job_at={name: at - 12.0 if gate is GateState.OPEN else at - 5400.0 for name, gate in gates.items()},
            listener_starts=dict.fromkeys(gates, 0),
            quiet_until=at - 3000.0,
            flows={name: _flow(at, gate) for name, gate in gates.items()},
        ),
        decisions={
            name: Decision(name, DecisionKind.NONE, "Steady", f"{name} is served as desired.", at)
            for name in a_fleet.pools
        },
        pools=states,
        leader=True,
        ends=with_ended(SwitchTotals(), switches, 0.0),
        switches=switches,
        history=history(at),
        polls=_polls(at, a_fleet),
        leased_at=at - 4.0,
        recorded=Recorded(0, at - 5.0),
        last_day={name: _day(at, state) for name, state in states.items()},
    )
    return with_job_record(status)


def with_job_record(status: Status) -> Status:
    """``status`` with the record of jobs that follows from its flows and switches."""
    jobs = record_jobs({}, status.fleet, status.assessment, status.pools, status.switches)
    return replace(status, records=replace(status.records, jobs=jobs))


def queued(jobs: int, waited: float, service: State, at: float = NOW) -> dict[str, object]:
    """The fields of a flow whose cluster lacks runners for so many jobs, which GitHub lists too."""
    backlog = Backlog(Path.KUBERNETES, jobs, waited, at - waited, waited, missing=jobs)
    return {"waiting": jobs, "oldest": waited, "service": service, "backlog": backlog, "queued": jobs}


def _flow(at: float, gate: GateState) -> Flow:
    if gate is GateState.SHUT:
        return Flow(FlowState.IDLE, waiting=0, running=0, started_at=at - 5400.0, service=State.IDLE)
    ended = JobCounts(started=42, succeeded=40, failed=2, failed_seconds=300.0, waits=(2, 8, 26, 6))
    total = JobCounts(started=947, succeeded=910, failed=31, failed_seconds=4300.0, waits=(40, 840, 67))
    jobs = Tally(total, total, ((at - 840.0, total - ended),), int(at) - 86400, total)
    flow = Flow(FlowState.SERVES, running=6, started_at=at - 12.0, ended=ended, jobs=jobs, window=900.0)
    return replace(flow, **queued(2, 14.0, State.SERVING, at))


def with_finding(status: Status, found: Finding, *, since: float, outranked: tuple[str, ...] = ()) -> Status:
    """``status`` with one finding, held since then."""
    verdicts = dict(status.assessment.verdicts)
    verdicts[found.subject] = replace(
        verdicts[found.subject],
        health=found.health,
        since=since,
        seen=found.health,
        seen_since=since - 120.0,
        readings=12,
        findings=(found,),
        outranked=outranked,
    )
    return with_job_record(replace(status, assessment=replace(status.assessment, verdicts=verdicts)))


def _day(at: float, state: PoolState) -> tuple[Stretch, ...]:
    """Return a day of availability. Only linux-x64 was down, and then ran in another cluster for two hours."""
    served = Stretch(at - 90_000.0, Availability.SERVES, state.open)
    if state.pool != "linux-x64":
        return (served,)
    down = Stretch(at - 32_000.0, Availability.DOWN, state.open)
    elsewhere = Stretch(at - 31_300.0, Availability.SERVES, ("west-1",))
    return (served, down, elsewhere, Stretch(at - 24_000.0, Availability.SERVES, state.open))


def _state(pool: Pool) -> PoolState:
    clusters = tuple(member.cluster for member in pool.members)
    return PoolState(pool.name, 7, clusters if pool.policy.serve is Serve.ALL else clusters[:1])


def _subjects(a_fleet: Fleet) -> list[Subject]:
    return [
        OBSERVER,
        *(Subject(SubjectKind.GITHUB, name) for name in a_fleet.connections),
        *(Subject(SubjectKind.CLUSTER, name) for name in a_fleet.clusters),
        *(Subject(SubjectKind.POOL, name) for name in a_fleet.pools),
        *(Subject(SubjectKind.MEMBER, member.name) for member in a_fleet.members),
    ]


def _ready(name: str, at: float) -> Readiness:
    return Readiness(
        name,
        (
            Check("listener", passed=True, text="one listener, running for 3 days", at=at - 6.0),
            Check("access", passed=True, text="42 of 42 repositories, as in the active group", at=at - 15.0),
        ),
    )


def _snapshot(at: float, a_fleet: Fleet) -> Snapshot:
    groups = {
        group: RunnerGroup(number, group, Visibility.SELECTED, repositories=REPOSITORIES)
        for number, group in enumerate(a_fleet.clusters, start=11)
    }
    return Snapshot(
        at=at,
        observer=ObserverObservation(started_at=at - 200_000.0, led_since=at - 199_000.0, cycle_late=0.002),
        clusters={name: _cluster(name, at, a_fleet) for name in a_fleet.clusters},
        github={
            CONNECTION: GitHubObservation(
                CONNECTION,
                at - 4.0,
                Signal(Path.GITHUB, Answer.OK, at - 4.0, took=0.12),
                groups=groups,
                runners={name: RunnerCounts(name, 8, 5, 0) for name in groups},
                queue={"linux-x64": QueuedJobs("linux-x64", 2, at - 14.0)},
                budget=RateBudget(5000, 4876, at + 1800.0),
                skew=0.2,
            )
        },
        status=StatusObservation(
            at - 31.0,
            Signal(Path.STATUS, Answer.OK, at - 31.0),
            {"Actions": ServiceStatus.OPERATIONAL, "API Requests": ServiceStatus.OPERATIONAL},
        ),
    )


def _cluster(name: str, at: float, a_fleet: Fleet) -> ClusterObservation:
    members = a_fleet.members_of(name)
    return ClusterObservation(
        name,
        at - 6.0,
        Signal(Path.KUBERNETES, Answer.OK, at - 6.0, took=0.04),
        scale_sets=tuple(
            ScaleSet(
                member.pool,
                "arc-runners",
                at - 900_000.0,
                17 + number,
                member.scale_set,
                name,
                name,
                "https://github.com/acme",
                "Running",
                "0.14.1",
                0,
                40,
            )
            for number, member in enumerate(members)
        ),
        listeners=(),
        listener_pods=(),
        listener_starts=(),
        runner_sets=tuple(
            _runners(member.pool, 5 if name in _state(a_fleet.pools[member.pool]).open else 0) for member in members
        ),
        controllers=(Controller("arc-gha-rs-controller", "arc-systems", "0.14.1", 1, 1),),
    )


def _runners(pool: str, running: int) -> RunnerSet:
    return RunnerSet(f"{pool}-x", "arc-runners", pool, running, running, 0, running, 0)


def _polls(at: float, a_fleet: Fleet) -> dict[str, PollStats]:
    targets = [f"cluster/{name}" for name in a_fleet.clusters] + [f"github/{CONNECTION}", "status-page"]
    return {target: PollStats(target, 13_000, 2, 0, at - 6.0, at - 6.0, 0.04, 0.001) for target in targets}
