"""The flow record, through `assess()`: which readings count as waiting jobs, and for which member."""

from dataclasses import replace

import pytest
from support.assess.values import (
    NAMESPACE,
    POLL,
    START,
    Daemon,
    cluster_obs,
    counts,
    failing_obs,
    fleet,
    github_obs,
    group_name,
    job_started,
    listener,
    no_runners,
    pod,
    pool,
    runner_set,
    scale_set,
    snapshot,
    states,
)

from monitor.model.github import QueuedJobs
from monitor.model.kubernetes import CREATING, NO_ROOM, PULLING, SCALING_UP, ContainerState, RunnerTrouble
from monitor.model.service import Service
from monitor.model.verdict import Health

EAST, WEST = "linux@east", "linux@west"


def runners(cluster, at, wanted, running, reason=None, message="", least=0, **more):
    own = scale_set(cluster, min_runners=least)
    made = runner_set(own, desired=wanted, current=wanted, running=running, pending=wanted - running, **more)
    troubles = (RunnerTrouble(NAMESPACE, "linux", "Pending", reason, message, wanted - running, (), START),)
    return cluster_obs(cluster, at, scale_sets=(own,), runner_sets=(made,), runner_troubles=reason and troubles)


def queue(*created):
    return {"linux": QueuedJobs("linux", len(created), created[0], created=created)}


def starting(at):
    """GitHub's runner lists, in which a job starts in the east at every poll."""
    return no_runners() | {group_name("east"): counts("east", online=2, busy=(1, round(at)))}


def play(seconds, board, daemon=None):
    daemon = daemon or Daemon()
    for at in (START + number * POLL for number in range(int(seconds / POLL) + 1)):
        seen = daemon.walk(board(at))
    return seen


@pytest.mark.parametrize(
    ("seconds", "given", "state", "waiting"),
    [
        (45, {"wanted": 6, "running": 0}, Service.SERVING, 6),
        (60, {"wanted": 6, "running": 0}, Service.STALLED, 6),
        (60, {"wanted": 6, "running": 0, "least": 2}, Service.STALLED, 4),
        (60, {"wanted": 2, "running": 0, "least": 2}, Service.IDLE, None),
        (300, {"wanted": 6, "running": 0, "reason": SCALING_UP}, Service.SLOW, 6),
        (300, {"wanted": 6, "running": 0, "reason": PULLING}, Service.SLOW, 6),
        (660, {"wanted": 6, "running": 0, "reason": SCALING_UP}, Service.STALLED, 6),
        (885, {"wanted": 6, "running": 0, "reason": PULLING}, Service.SLOW, 6),
        (960, {"wanted": 6, "running": 0, "reason": PULLING}, Service.STALLED, 6),
        (60, {"wanted": 6, "running": 0, "reason": CREATING}, Service.STALLED, 6),
        (45, {"wanted": 20, "running": 0, "reason": SCALING_UP}, Service.FULL, 20),
    ],
)
def test_missing_runners_are_waiting_jobs_without_any_sentinel(seconds, given, state, waiting):
    flow = play(seconds, lambda at: snapshot(at, runners("east", at, **given))).flows[EAST]
    assert (flow.service, flow.waiting) == (state, waiting)


@pytest.mark.parametrize(("wanted", "state", "oldest"), [(8, Service.SLOW, 400.0), (3, Service.SERVING, 0.0)])
def test_age_of_runners_counts_while_others_start_unless_only_one_is_stuck(wanted, state, oldest):
    def board(at):
        east = runners("east", at, wanted, 2, queued_since=at - 400.0, counted_at=at)
        return snapshot(at, east, github=github_obs(at, runners=starting(at)))

    flow = play(60, board).flows[EAST]
    assert (flow.service, flow.oldest) == (state, oldest)


@pytest.mark.parametrize(
    ("created", "later_start", "state"),
    [((START, START), False, Service.STALLED), ((START,), False, Service.IDLE), ((START, START), True, Service.IDLE)],
    ids=["several", "a single one", "overtaken"],
)
def test_queued_jobs_without_a_wanted_runner_count_only_if_several_and_not_overtaken(created, later_start, state):
    def board(at):
        lists = starting(at) if later_start and at < START + 60.0 else no_runners()
        return snapshot(at, github=github_obs(at, runners=lists, queue=queue(*created)))

    seen = play(600, board)
    assert seen.flows[EAST].service is state
    assert not any(finding.reaction.switches for finding in seen.findings)


def test_jobs_that_wait_in_the_open_standby_are_no_evidence_against_an_unreachable_member():
    def board(at):
        github = github_obs(at, ("east", "west"), queue=queue(START, START + 5.0))
        return snapshot(at, failing_obs("east", at), runners("west", at, 2, 0, SCALING_UP), github=github)

    seen = play(400, board, Daemon(pools=states("east", "west")))
    assert (seen.flows[EAST].service, seen.flows[EAST].waiting) == (Service.DOWN, 0)
    assert "RegionDark" not in {finding.code for finding in seen.findings}


@pytest.mark.parametrize(
    ("seconds", "reason", "state"),
    [(300, NO_ROOM, Service.SLOW), (420, NO_ROOM, Service.STALLED), (120, "ErrImagePull", Service.STALLED)],
)
def test_newly_opened_standby_gets_time_for_its_first_node(seconds, reason, state):
    def board(at):
        if at == START:
            return snapshot(at)
        return snapshot(at, runners("west", at, 3, 0, reason), github=github_obs(at, ("east", "west")))

    overflow = {"linux": replace(states("east", "west")["linux"], overflow=("west",))}
    assert play(seconds, board, Daemon(pools=overflow)).flows[WEST].service is state


@pytest.mark.parametrize(("started", "kept_up"), [(0, False), (1, True)])
def test_stalled_member_keeps_up_again_only_after_a_start(started, kept_up):
    def board(at):
        if at < START + 120.0:
            return snapshot(at, runners("east", at, 3, 0))
        jobs = job_started(scale_set("east"), START + 120.0 if started else None, started)
        return snapshot(at, replace(runners("east", at, 1, 1), runner_jobs=jobs))

    assert (play(180, board).flows[EAST].kept_up_since is not None) is kept_up


def test_standby_smaller_than_the_peak_is_ready_with_a_note():
    def board(at):
        small = cluster_obs("west", at)
        small = replace(small, scale_sets=(scale_set("west", max_runners=5),))
        return snapshot(at, runners("east", at, 12, 12), small)

    (check,) = [one for one in play(0, board).readiness[WEST].checks if one.name == "capacity"]
    assert (check.passed, check.text) == (True, "up to 5 runners, below the pool's peak of 12, so jobs would queue")


@pytest.mark.parametrize(("neighbour_starts", "ready"), [(True, True), (False, False)])
def test_first_pending_runner_is_no_obstacle_while_a_neighbour_starts_jobs(neighbour_starts, ready):
    def board(at):
        wanted = int(at > START)
        linux = runner_set(scale_set("west"), desired=wanted, pending=wanted)
        gpu = runner_set(scale_set("west", "gpu"), desired=wanted, running=wanted * neighbour_starts)
        jobs = job_started(scale_set("west", "gpu"), at) if gpu.running else None
        return snapshot(at, cluster_obs("west", at, "linux", "gpu", runner_sets=(linux, gpu), runner_jobs=jobs))

    daemon = Daemon(fleet(pool(), pool("gpu")), states() | states(name="gpu"))
    assert play(30, board, daemon).readiness[WEST].ready is ready


def test_closed_standby_is_not_outperformed_by_the_active_member():
    def board(at):
        own = listener(scale_set("west"))
        crashed = pod(own, f"pod-{at}", at - 2.0, phase="Failed", state=ContainerState.TERMINATED)
        west = cluster_obs("west", at, listener_pods=(crashed,))
        return snapshot(at, west, github=github_obs(at, runners=starting(at)))

    assert play(600, board).member(WEST).seen is Health.DEGRADED


def test_jobs_that_wait_for_a_cold_start_in_a_closed_member_do_not_stall_the_open_one():
    def board(at):
        cold = runners("west", at, wanted=3, running=0, reason=PULLING)
        return snapshot(at, cold, github=github_obs(at, queue=queue(START, START, START)))

    assert play(360, board).flows[EAST].service is Service.IDLE


def test_last_job_of_a_cold_start_keeps_the_age_of_its_runner():
    cold = runners("east", START, wanted=4, running=3, reason=PULLING, queued_since=START - 200, counted_at=START)
    assert play(0, lambda at: snapshot(at, cold)).flows[EAST].oldest == 200
