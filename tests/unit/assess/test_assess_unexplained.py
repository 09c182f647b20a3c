"""Jobs that are queued without a known cause, runners that never get a job, and scale sets stuck in deletion."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest
from support.assess.values import (
    POLL,
    START,
    Daemon,
    cluster_obs,
    counts,
    failing_github,
    fleet,
    found,
    github_obs,
    group_name,
    listener,
    pod,
    pool,
    runner_set,
    scale_set,
    snapshot,
    states,
    waiting,
)

from monitor.model.fleet import Policy, Serve
from monitor.model.github import ServiceStatus, StatusObservation
from monitor.model.kubernetes import RunnerJobs
from monitor.model.signal import Answer, Path, Signal
from monitor.model.verdict import Assessment, Health, Reaction, Severity

LONG = 480.0
EAST, WEST = scale_set("east"), scale_set("west")


def idle(cluster: str, runners: int = 5, wanted: int = 5) -> dict[str, Any]:
    """Runners run in a cluster for jobs that are assigned to it."""
    own = EAST if cluster == "east" else WEST
    return {"runner_sets": (replace(runner_set(own), desired=wanted, current=runners, running=runners),)}


def walk(
    seconds: float = LONG,
    *,
    idle_in: tuple[str, ...] = ("east",),
    open_in: tuple[str, ...] = ("east",),
    github: dict[str, Any] | None = None,
    busy: dict[str, tuple[int, ...]] | None = None,
    status: StatusObservation | None = None,
    jobs: Callable[[float], RunnerJobs] | None = None,
    daemon: Daemon | None = None,
    **runners: int,
) -> Assessment:
    """Return the last assessment. Five jobs are queued from the start, and runners are idle in ``idle_in``.

    ``jobs`` returns the jobs that east's runners report at a given time, if they are read.
    """
    several = fleet(pool(policy=Policy(serve=Serve.ALL)))
    daemon = daemon or (Daemon(several, states(*open_in)) if len(open_in) > 1 else Daemon(fleet(), states(*open_in)))
    at, seen = START, None
    while at <= START + seconds:
        groups = {
            group_name(name): counts(name, online=5, busy=(busy or {}).get(name, ())) for name in ("east", "west")
        }
        at_github: dict[str, Any] = {"runners": groups, "queue": waiting(at, 5, at - START + 1.0), **(github or {})}
        clusters = [
            cluster_obs(name, at, **(idle(name, **runners) if name in idle_in else {})) for name in ("east", "west")
        ]
        if jobs:
            clusters[0] = replace(clusters[0], runner_jobs=(jobs(at),))
        page = replace(status, at=at, signal=replace(status.signal, at=at)) if status else None
        seen = daemon.walk(snapshot(at, *clusters, github=github_obs(at, open_in, **at_github), status=page))
        at += POLL
    assert seen is not None
    return seen


def codes(seen: Assessment) -> set[str]:
    return {one.code for one in seen.findings}


def test_runners_without_jobs_trigger_failover_even_with_unknown_cause() -> None:
    finding = found(walk(), "Unexplained")
    assert (finding.subject.name, finding.health, finding.reaction) == (
        "linux@east",
        Health.FAILED,
        Reaction.SWITCH_MEMBER,
    )
    assert (finding.severity, finding.impact) == (Severity.PAGE, True)
    assert finding.paths == {Path.GITHUB, Path.KUBERNETES}
    assert "5 runners have been idle for 8m despite 5 assigned jobs" in finding.sentence


def test_longest_queued_job_is_named_with_the_command_that_explains_it() -> None:
    address = "https://github.com/acme/app/actions/runs/7/job/9"
    jobs = {"linux": replace(waiting(START, 5, 0.0)["linux"], urls=(address, f"{address}1"))}
    finding = found(walk(github={"queue": jobs}), "Unexplained")
    assert finding.hints[0] == f"arc-monitor explain {address}"
    assert any(f"({address})" in one.text for one in finding.evidence)


def test_not_reported_before_jobs_are_overdue() -> None:
    assert "Unexplained" not in codes(walk(105.0))


def test_waiting_jobs_that_are_not_assigned_here_alert_but_start_no_switch() -> None:
    finding = found(walk(idle_in=()), "Unexplained")
    assert (finding.health, finding.reaction, finding.impact) == (Health.DEGRADED, Reaction.ALERT, True)
    assert finding.severity is Severity.PAGE
    assert finding.paths == {Path.GITHUB}


def test_unexplained_waiting_jobs_beside_a_running_one_start_no_switch() -> None:
    finding = found(walk(busy={"east": (7,)}), "Unexplained")
    assert (finding.health, finding.reaction) == (Health.DEGRADED, Reaction.ALERT)


def test_jobs_that_waited_during_an_outage_do_not_mean_that_others_start_slowly() -> None:
    daemon, at, begun = Daemon(fleet(), states("east")), START, 0
    while at <= START + 720.0:
        begun += at > START + 600.0
        groups = {group_name("east"): counts("east", online=1, busy=(begun + 1,)), group_name("west"): counts("west")}
        at_github = github_obs(at, ("east",), runners=groups, queue=waiting(at, 5, at - START))
        seen = daemon.walk(snapshot(at, cluster_obs("east", at), cluster_obs("west", at), github=at_github))
        at += POLL
    finding = found(seen, "Unexplained")
    assert (finding.health, finding.severity) == (Health.HEALTHY, Severity.TICKET)


def test_long_queue_time_is_reported_while_other_jobs_start() -> None:
    def groups(at: float) -> dict[str, Any]:
        return {group_name("east"): counts("east", online=3, busy=(round(at),)), group_name("west"): counts("west")}

    daemon, at = Daemon(fleet(), states("east")), START
    while at <= START + LONG:
        at_github = github_obs(at, ("east",), runners=groups(at), queue=waiting(at, 5, at - START))
        seen = daemon.walk(snapshot(at, cluster_obs("east", at), cluster_obs("west", at), github=at_github))
        at += POLL
    finding = found(seen, "Unexplained")
    assert (finding.health, finding.reaction, finding.severity) == (Health.HEALTHY, Reaction.ALERT, Severity.TICKET)
    assert finding.sentence.startswith("GitHub lists old queued jobs for which no listener has requested a runner.")


@pytest.mark.parametrize("jobs", [1, EAST.max_runners], ids=["one", "as many as there may be"])
def test_runners_that_were_lost_with_their_jobs_do_not_count_as_busy(jobs: int) -> None:
    # GitHub reports a runner as busy for up to ten minutes after its node fails.
    gone = frozenset(range(100, 100 + jobs))
    lost = replace(counts("east", online=5), offline=jobs, busy=jobs, busy_ids=gone, offline_ids=gone)
    finding = found(
        walk(github={"runners": {group_name("east"): lost, group_name("west"): counts("west")}}), "Unexplained"
    )
    assert (finding.health, finding.reaction) == (Health.FAILED, Reaction.SWITCH_MEMBER)


def saying(busy: int, started_at: float) -> RunnerJobs:
    return RunnerJobs(EAST.namespace, EAST.name, busy, started_at, "linux-1")


@pytest.mark.parametrize(
    "jobs",
    [lambda at: saying(1, at - 20.0), lambda _: saying(5, START - 3600.0)],
    ids=["jobs begin", "every runner has a long one"],
)
def test_runners_with_job_names_count_as_working_even_if_github_shows_none_busy(
    jobs: Callable[[float], RunnerJobs],
) -> None:
    finding = found(walk(jobs=jobs), "Unexplained")
    assert finding.reaction is Reaction.ALERT


def test_lost_runner_with_a_job_name_is_not_busy() -> None:
    finding = found(walk(jobs=lambda _: saying(1, START - 3600.0)), "Unexplained")
    assert (finding.health, finding.reaction) == (Health.FAILED, Reaction.SWITCH_MEMBER)


def test_same_problem_in_another_cluster_prevents_failover() -> None:
    seen = walk(idle_in=("east", "west"), open_in=("east", "west"))
    several = [one for one in seen.findings if one.code == "Unexplained"]
    assert {one.subject.name for one in several} == {"linux@east", "linux@west"}
    assert {one.reaction for one in several} == {Reaction.HOLD}


@pytest.mark.parametrize(
    "changes",
    [
        {"github": {"queue": {}}},
        {"github": {"queue": None}},
        {"open_in": ("west",)},
    ],
    ids=["nothing queued", "queue not read", "gate closed"],
)
def test_contrary_evidence_suppresses_the_finding(changes: dict[str, Any]) -> None:
    assert not [
        one for one in walk(**changes).findings if (one.code, one.subject.name) == ("Unexplained", "linux@east")
    ]


def test_finding_only_alerts_if_the_runners_were_not_read() -> None:
    finding = found(walk(github={"runners": None}), "Unexplained")
    assert (finding.health, finding.reaction) == (Health.DEGRADED, Reaction.ALERT)


def status_page(state: ServiceStatus, answer: Answer = Answer.OK) -> StatusObservation:
    return StatusObservation(START, Signal(Path.STATUS, answer, START, ""), {"Actions": state}, ())


def test_github_incident_suppresses_the_finding_but_an_unread_status_page_does_not() -> None:
    assert "Unexplained" in codes(walk(status=status_page(ServiceStatus.OPERATIONAL)))
    assert "Unexplained" not in codes(walk(status=status_page(ServiceStatus.MAJOR_OUTAGE)))
    assert "Unexplained" in codes(walk(status=status_page(ServiceStatus.OPERATIONAL, Answer.UNKNOWN)))


def test_unreachable_github_suppresses_the_finding() -> None:
    daemon, at = Daemon(fleet(), states("east")), START
    for _ in range(40):
        seen = daemon.walk(snapshot(at, cluster_obs("east", at, **idle("east")), github=failing_github(at)))
        at += POLL
    assert "Unexplained" not in codes(seen)


def test_known_cause_takes_precedence() -> None:
    seen = walk(runners=0)
    assert "RunnersPending" in codes(seen)
    assert "Unexplained" not in codes(seen)


def test_a_member_whose_runners_never_get_a_job_is_not_ready() -> None:
    (check,) = [one for one in walk().readiness["linux@east"].checks if one.name == "runners"]
    assert (check.passed, "been idle for" in check.text) == (False, True)
    (early,) = [one for one in walk(105.0).readiness["linux@east"].checks if one.name == "runners"]
    assert early.passed


def test_idle_runners_at_a_standby_prove_nothing() -> None:
    (check,) = [one for one in walk(idle_in=("east", "west")).readiness["linux@west"].checks if one.name == "runners"]
    assert check.passed


def test_terminating_scale_set_is_not_reported_as_missing() -> None:
    own = listener(EAST)
    going = {"scale_sets": (replace(EAST, deleting=True),), "listeners": (), "listener_pods": ()}
    daemon = Daemon()
    daemon.walk(snapshot(START, cluster_obs("east", START, listener_pods=(pod(own),))))
    seen = daemon.walk(snapshot(START + POLL, cluster_obs("east", START + POLL, **going)))
    finding = found(seen, "DeletionStuck")
    assert (finding.subject.name, finding.reaction, finding.health) == (
        "linux@east",
        Reaction.SWITCH_MEMBER,
        Health.FAILED,
    )
    assert not finding.impact
    assert "ScaleSetMissing" not in codes(seen)
    gone = daemon.walk(
        snapshot(START + 2 * POLL, cluster_obs("east", START + 2 * POLL, scale_sets=(), listeners=(), listener_pods=()))
    )
    assert codes(gone) >= {"ScaleSetMissing"}
    assert "DeletionStuck" not in codes(gone)
