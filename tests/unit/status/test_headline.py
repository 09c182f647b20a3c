"""The headline shows where the problem is, how urgent it is, and which command helps."""

from collections.abc import Callable
from dataclasses import replace
from io import StringIO

import pytest
from rich.console import Console
from support import samples

from monitor.decide import decide
from monitor.decide.situation import Situation
from monitor.model.fleet import Mode
from monitor.model.flow import Flow, FlowState
from monitor.model.records import Cause, IncidentState, JobIncident, PoolJobs, Records
from monitor.model.service import Relief
from monitor.model.status import Status
from monitor.model.switch import Fence, Pause
from monitor.model.verdict import Health, Reaction, Severity, Subject, SubjectKind
from monitor.status.build import document
from monitor.terminal.explain import answer, page, text
from monitor.terminal.status import status_table


@pytest.mark.parametrize(
    ("sample", "level", "whose", "word"),
    [
        (samples.all_healthy, "ok", "nobody", "All healthy"),
        (samples.conflict, "warn", "us", "installed twice: linux-x64 in west-1; jobs are going to east-1"),
        (samples.suspect, "warn", "us", "linux-x64 in east-1 (unconfirmed)"),
        (samples.blocked, "bad", "us", "linux-x64 in east-1; new jobs are queuing"),
        (samples.switching, "busy", "us", "Failover in progress: linux-x64"),
        (samples.blind, "blind", "observer", "has lost visibility"),
        (samples.github_down, "bad", "github", "GitHub is having problems"),
        (samples.drifted, "warn", "observer", "configuration was rejected"),
    ],
)
def test_headline_locates_the_problem(sample: Callable[[], Status], level: str, whose: str, word: str) -> None:
    headline = document(sample()).headline
    assert (headline.level, headline.whose) == (level, whose)
    assert word in headline.title


@pytest.mark.parametrize(
    ("sample", "attention"),
    [
        (samples.all_healthy, "none"),
        (samples.suspect, "none"),
        (samples.switching, "none"),
        (samples.conflict, "working hours"),
        (samples.blocked, "now"),
        (samples.half_dead, "now"),
        (samples.github_down, "working hours"),  # like its alert: no operator can repair it
    ],
)
def test_headline_shows_urgency(sample: Callable[[], Status], attention: str) -> None:
    assert document(sample()).headline.attention == attention


def east_fails(mode: Mode = Mode.AUTO, pauses: tuple[Pause, ...] = (), *, west: str = "") -> Status:
    """linux-x64 can't run its jobs in east-1; ``west`` is ``fenced`` by an earlier failover, or ``failed`` too."""
    status = samples.half_dead()
    pool = status.fleet.pools["linux-x64"]
    pool = replace(pool, policy=replace(pool.policy, mode=mode))
    fleet = replace(status.fleet, pools={pool.name: pool})
    switch = replace(samples.ended(samples.NOW), pools=(pool.name,), created_at=samples.NOW - 9000.0)
    states, verdicts = {pool.name: status.pools[pool.name]}, dict(status.assessment.verdicts)
    member = Subject(SubjectKind.MEMBER, "linux-x64@east-1")
    if west:
        fence = Fence("west-1", switch.id, switch.created_at, "runners did not start")
        states[pool.name] = replace(states[pool.name], fences=(fence,))
    if west == "failed":
        (east,) = verdicts[member].findings
        for kind, name in ((SubjectKind.MEMBER, "linux-x64@west-1"), (SubjectKind.POOL, pool.name)):
            found = replace(east, subject=Subject(kind, name), reaction=Reaction.HOLD)
            verdicts[found.subject] = replace(
                verdicts.get(found.subject) or verdicts[east.subject],
                health=Health.FAILED, seen=Health.FAILED, findings=(found,),
            )  # fmt: skip
    assessment = replace(
        status.assessment, verdicts=verdicts, quiet_until=0.0, relief={member.name: Relief(failover=True)}
    )
    situation = Situation(states, (switch,), pauses)
    decisions = decide(fleet, assessment, situation, status.at, assumed=fleet.pools)
    return replace(
        status, fleet=fleet, assessment=assessment, pools=states, pauses=pauses, switches=(switch,),
        decisions=decisions, proposals=(),
    )  # fmt: skip


FAILOVER = "west-1 can run the jobs: `arc-monitor failover linux-x64`"


PAUSE = Pause("linux-x64", "kim", "upgrade", samples.NOW - 60.0, samples.NOW + 4 * 3600.0)


@pytest.mark.parametrize(
    ("status", "remedy", "next_"),
    [
        (lambda: east_fails(pauses=(PAUSE,)), FAILOVER, "failover from east-1 to west-1 will start automatically"),
        (lambda: east_fails(Mode.OBSERVE), FAILOVER, "needs manual action. linux-x64 is in observe mode"),
        (
            lambda: east_fails(Mode.PROPOSE),
            "west-1 can run the jobs: `arc-monitor approve p-8763fa16`",
            "Failover from east-1 to west-1 needs approval",
        ),
        (
            lambda: east_fails(west="fenced"),
            "west-1 can run the jobs: `arc-monitor switchover --back 20260915T081530-11aa`",
            "west-1 is disabled until failback",
        ),
        (
            lambda: east_fails(west="failed"),
            f"To investigate east-1, run: `{samples.runners_pending(samples.NOW).hints[0]}`",
            "No cluster can run these jobs",
        ),
    ],
    ids=["paused", "mode observe", "mode propose", "second region", "both regions"],
)
def test_remedy_comes_first_while_jobs_are_queued(status: Callable[[], Status], remedy: str, next_: str) -> None:
    made = document(status())
    pool = next(one for one in made.pools if one.name == "linux-x64")
    assert (made.headline.remedy, made.headline.attention) == (remedy, "now")
    assert pool.decision is not None
    assert pool.decision.remedy == remedy
    assert next_ in pool.outlook.sentence
    assert "GitHub" not in pool.outlook.sentence
    console = Console(width=200, file=StringIO())
    console.print(status_table(made))
    console.print(page(text(answer(made, "linux-x64")), 200))
    _, lead, *_ = console.file.getvalue().splitlines()
    assert lead == remedy


def with_verdict(health: Health, seen: Health, *subjects: Subject, earlier: str = "") -> Status:
    """Return a healthy fleet in which these subjects have a verdict without a finding, after an incident."""
    status = samples.all_healthy()
    verdicts = dict(status.assessment.verdicts)
    for subject in subjects:
        verdicts[subject] = replace(
            verdicts[subject], health=health, since=samples.NOW - 900.0, seen=seen, seen_since=samples.NOW - 43.0
        )
    at, pools = samples.NOW - 60.0, ("linux-x64",)
    incident = JobIncident("i-1", IncidentState.RECOVERING, at - 900.0, at, at, pools, pools, (), Cause(title=earlier))
    records = replace(status.records, incidents=(incident,) if earlier else ())
    return replace(status, assessment=replace(status.assessment, verdicts=verdicts), records=records)


MEMBERS = tuple(Subject(SubjectKind.MEMBER, f"linux-x64@{cluster}") for cluster in ("east-1", "west-1"))


GITHUB = Subject(SubjectKind.GITHUB, "acme")


STABLE = "Stable for 43s; recovery is confirmed after 5m."


@pytest.mark.parametrize(
    ("status", "title", "sentence"),
    [
        (
            lambda: with_verdict(
                Health.DEGRADED,
                Health.HEALTHY,
                *MEMBERS,
                earlier="GitHub is degraded",
            ),
            "Recovering: east-1, west-1; jobs are running",
            f"Earlier problem: GitHub is degraded. {STABLE}",
        ),
        (
            lambda: with_verdict(
                Health.DEGRADED,
                Health.HEALTHY,
                MEMBERS[1],
                earlier="Listener has a session conflict",
            ),
            "Recovering: west-1; jobs are running",
            f"Earlier problem: Listener has a session conflict. {STABLE}",
        ),
        (
            lambda: with_verdict(Health.FAILED, Health.HEALTHY, GITHUB),
            "GitHub is recovering; jobs are running",
            f"{STABLE} Automatic failover is on hold",
        ),
        (
            lambda: with_verdict(Health.DEGRADED, Health.BLIND, MEMBERS[1]),
            "Recovery not confirmed: west-1; jobs are running",
            "some data is still missing",
        ),
    ],
    ids=["after GitHub's fault", "after a fault of ours", "GitHub itself", "unread since"],
)
def test_recovery_headline_names_the_earlier_problem_and_progress(
    status: Callable[[], Status], title: str, sentence: str
) -> None:
    headline = document(status()).headline
    assert headline.title == title
    assert sentence in headline.sentence
    assert headline.attention == ("working hours" if "not confirmed" in title else "none")


def test_unreadable_standby_is_named_as_a_standby() -> None:
    status = with_verdict(Health.BLIND, Health.BLIND, MEMBERS[1], Subject(SubjectKind.CLUSTER, "west-1"))
    assert (
        document(status).headline.title == "No data from the standby: linux-x64 in west-1; jobs are running in east-1"
    )
    serving = with_verdict(Health.BLIND, Health.BLIND, *MEMBERS)
    assert document(serving).headline.title == "No data from linux-x64@east-1, linux-x64@west-1"


def test_unreadable_cluster_is_named_without_its_scale_sets() -> None:
    status = with_verdict(Health.BLIND, Health.BLIND, MEMBERS[0], Subject(SubjectKind.CLUSTER, "east-1"))
    assert document(status).headline.title == "No data from east-1"


def test_kill_switch_replaces_the_healthy_headline() -> None:
    assert document(samples.killed()).stopped == "network maintenance until noon, ask sam"
    quiet = document(replace(samples.all_healthy(), stopped="maintenance"))
    assert (quiet.headline.level, quiet.headline.title) == ("warn", "The kill switch is on")
    assert "maintenance" in quiet.headline.sentence


@pytest.mark.parametrize(
    ("seen", "why"),
    [
        (Health.FAILED, "East-1 keeps winning"),
        (Health.HEALTHY, "east-1 shows no problem now, but hasn't run a job yet."),
    ],
)
def test_headline_after_failover_shows_the_health_of_the_source(seen: Health, why: str) -> None:
    status = samples.switching()
    subject = Subject(SubjectKind.MEMBER, "linux-x64@east-1")
    verdicts = dict(status.assessment.verdicts)
    of_closed_member = replace(verdicts[subject].finding, severity=Severity.TICKET)
    verdicts[subject] = replace(verdicts[subject], seen=seen, findings=(of_closed_member,))
    after = replace(status, running=(), assessment=replace(status.assessment, verdicts=verdicts))
    found = document(after).headline
    assert (found.title, found.attention) == ("linux-x64 failed over to west-1", "working hours")
    assert found.sentence.startswith(why)
    serving = {**after.assessment.flows, "linux-x64@west-1": Flow(FlowState.SERVES)}
    found = document(replace(after, assessment=replace(after.assessment, flows=serving))).headline
    assert found.title == "linux-x64 failed over to west-1; jobs are running there"
    stopped = {**after.assessment.flows, "linux-x64@west-1": Flow(FlowState.STOPPED)}
    held_up = Records(jobs={"linux-x64": PoolJobs("stalled", held_up=("linux-x64@west-1",))})
    found = document(replace(after, assessment=replace(after.assessment, flows=stopped), records=held_up)).headline
    assert (found.title, found.level) == ("linux-x64 failed over to west-1, but new jobs are queuing there", "bad")
