"""A member's job flow: its state, jobs that fail at once, and jobs that a switch has left behind."""

from dataclasses import replace

import pytest
from support.assess.actions_service import STARVED, with_service
from support.assess.actions_service import walk as service_walk
from support.assess.capacity import of_east, walk
from support.assess.values import (
    POLL,
    START,
    Daemon,
    cluster_obs,
    counts,
    fleet,
    github_obs,
    group_name,
    groups,
    job_started,
    listener_name,
    pool,
    runner_set,
    scale_set,
    snapshot,
    states,
)

from monitor.model.flow import WINDOW, FlowState, JobCounts, Tally
from monitor.model.github import JobFeed, QueuedJobs
from monitor.model.kubernetes import ListenerGauges
from monitor.model.verdict import Health, Reaction, Severity


@pytest.mark.parametrize(
    ("runners", "state"),
    [
        ({"running": 20, "online": 20, "busy": (1, 2), "jobs": 0}, FlowState.SERVES),
        ({"running": 20, "online": 20, "jobs": 0}, FlowState.IDLE),
        ({"running": 20, "online": 20, "busy": tuple(range(20))}, FlowState.PARTLY),
        ({"running": 20}, FlowState.STOPPED),
    ],
)
def test_service_state_shows_whether_jobs_run(runners, state):
    assert walk(**runners).flows["linux@east"].state is state


def test_a_pool_that_shares_its_runner_group_serves_while_its_own_runners_start_jobs():
    both = fleet(pool(), pool("gpu"))
    daemon = Daemon(both, states() | states(name="gpu"))
    own, sets = runner_set(scale_set("east")), (scale_set("east"), scale_set("east", "gpu"))
    found = []
    for at, running in ((START, 0), (START + POLL, 3), (START + 20 * POLL, 0)):
        jobs = job_started(sets[0], START + POLL if at > START else None, running)
        runners = replace(own, desired=running, current=running, running=running)
        east = cluster_obs("east", at, scale_sets=sets, runner_sets=(runners,), runner_jobs=jobs)
        flows = daemon.walk(snapshot(at, east, cluster_obs("west", at), github=github_obs(at))).flows
        found.append((flows["linux@east"].state, flows["gpu@east"].state))
    idle = FlowState.IDLE
    assert found == [(idle, idle), (FlowState.SERVES, idle), (idle, idle)]


@pytest.mark.parametrize(
    ("readings", "recent"),
    [
        ([], None),
        ([(0, 50)], 0),
        ([(0, 50), (60, 53)], 3),
        ([(0, 50), (60, 53), (120, 2)], 5),
        ([(0, 50), (60, 53), (WINDOW, 57), (WINDOW + 90, 57)], 4),
    ],
    ids=["none", "what was before is not ours", "counted", "the counter began anew", "older ones are forgotten"],
)
def test_jobs_are_counted_over_a_window(readings, recent):
    tally = Tally()
    for at, started in readings:
        tally = tally.add(JobCounts(started), at)
    last = readings[-1][0] if readings else 0.0
    found = tally.recent(last)
    assert (found and found.started) == recent


def counting(east, west, source="metrics", *, calmer=0):
    """Let both clusters count the given (succeeded, failed) jobs per poll for 10 minutes; each failed job took 8 s.

    For ``calmer`` more polls, both count an eighth of that.
    """
    daemon, seen = Daemon(fleet(), states()), None
    for poll in range(41 + calmer):
        at, observed, ended = START + poll * POLL, [], {}
        times = poll if poll <= 40 else 40 + (poll - 40) // 8
        for cluster, (succeeded, failed) in (("east", east), ("west", west)):
            jobs = JobCounts((succeeded + failed) * times, succeeded * times, failed * times, 8.0 * failed * times)
            ended[group_name(cluster)] = jobs
            gauges = ListenerGauges(listener_name(scale_set(cluster)), jobs=jobs if source == "metrics" else None)
            observed.append(cluster_obs(cluster, at, listener_gauges=(gauges,)))
        feed = JobFeed(ended=ended) if source == "webhooks" else None
        runners = {group_name(name): counts(name, online=1, busy=(poll + 1,)) for name in ("east", "west")}
        seen = daemon.walk(snapshot(at, *observed, github=github_obs(at, runners=runners, feed=feed)))
    return seen


@pytest.mark.parametrize("source", ["metrics", "webhooks"])
def test_jobs_that_fail_at_once_lead_to_a_proposal_if_others_succeed(source):
    finding = of_east(counting((0, 1), (1, 0), source), "JobsFail")
    assert (finding.health, finding.reaction) == (Health.FAILED, Reaction.PROPOSE)
    assert "after 8s on average" in finding.sentence
    assert len(finding.paths) == (2 if source == "metrics" else 1)


def test_jobs_failing_everywhere_blame_no_cluster():
    assert of_east(counting((0, 1), (0, 1)), "JobsFail").reaction is Reaction.ALERT


def test_more_failed_jobs_than_in_the_pools_other_cluster_are_a_ticket():
    finding = of_east(counting((1, 1), (1, 0)), "JobsFail")
    assert (finding.reaction, finding.severity) == (Reaction.ALERT, Severity.TICKET)
    assert "of 80 jobs failed" in finding.sentence
    assert "In the pool's other clusters, 0 of 40 jobs failed" in finding.sentence


def test_failing_jobs_are_reported_until_few_are_left():
    """A finding that appears and clears with each job would send a notification each time."""
    assert "8 of 16 jobs failed" in of_east(counting((1, 1), (1, 0), calmer=160), "JobsFail").sentence


@pytest.mark.parametrize(("east", "west"), [((1, 1), (1, 1)), ((9, 1), (10, 0)), ((2, 1), (3, 1))])
def test_occasional_job_failures_are_not_reported(east, west):
    assert of_east(counting(east, west), "JobsFail") is None


def test_mostly_failing_jobs_are_a_ticket_without_another_cluster_to_compare():
    assert of_east(counting((1, 4), (0, 0)), "JobsFail").severity is Severity.TICKET
    assert of_east(counting((2, 1), (0, 0)), "JobsFail") is None


def left_behind(*waited):
    """East switched to west 10 minutes ago and no job has started there; jobs are queued for the given seconds."""
    daemon, seen = Daemon(fleet(), states("west", fenced=("east",), fenced_at=START)), None
    for at in (START + poll * POLL for poll in range(41)):
        created = tuple(sorted(START + 600.0 - one for one in waited if START + 600.0 - one <= at))
        queue = {"linux": QueuedJobs("linux", len(created), created[0] if created else None, created=created)}
        seen = daemon.walk(snapshot(at, github=github_obs(at, ("west",), queue=queue)))
    return seen


def test_job_from_before_the_switch_is_not_credited_to_the_new_cluster():
    seen = left_behind(700.0)
    assert not [one for one in seen.findings if one.subject.name == "linux@west"]
    assert (seen.flows["linux@west"].waiting, seen.flows["linux@east"].waiting) == (0, 1)


def test_job_from_after_the_switch_is_credited_to_the_new_cluster():
    seen = left_behind(700.0, 500.0)
    assert {one.code for one in seen.findings if one.subject.name == "linux@west"} == {"Unexplained"}
    assert (seen.flows["linux@west"].waiting, round(seen.flows["linux@west"].oldest)) == (1, 500)


@pytest.mark.parametrize(("readings", "returned"), [((), True), ((STARVED,), False)])
def test_unhealthy_member_has_not_recovered(readings, returned):
    """Only the Actions service shows jobs that are assigned to it without a runner; no readiness check does."""
    daemon = Daemon(fleet(), states("west", fenced=("east",)))
    seen = service_walk(lambda at: with_service(at, *readings, groups=groups(("west",))), 300.0, daemon=daemon)
    assert (of_east(seen, "ReturnedMember") is not None) is returned
