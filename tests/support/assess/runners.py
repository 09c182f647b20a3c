"""Readings of one scale set whose runners are watched, for the tests of stalls and dead runners."""

from dataclasses import replace

from support.assess.values import (
    POLL,
    START,
    Daemon,
    cluster_obs,
    github_obs,
    group_name,
    runner_set,
    scale_set,
    snapshot,
)

from monitor.model.github import RunnerCounts
from monitor.model.kubernetes import RunnerJobs
from monitor.model.pipeline import RunnerCensus, Step, WaitingRunner

EAST, MEMBER = scale_set("east"), "linux@east"


def idle(runners, since, failure=""):
    return tuple(
        WaitingRunner(f"idle-{number}", Step.ONLINE, since, 100 + number, failure) for number in range(runners)
    )


def listed(*, online=(), busy=(), offline=()):
    """GitHub's list of the east's runners, by their ids."""
    ids = (frozenset(busy), frozenset({*online, *busy} - {*offline}), frozenset(offline))
    return {group_name("east"): RunnerCounts(group_name("east"), len(ids[1]), len(busy), len(offline), *ids)}


def east(at, wanted, *, started_at=None, interrupted=0, warm=0, **census):
    """The cluster with a scale set that wants so many runners; ``census`` has its runners."""
    runners = RunnerCensus(EAST.namespace, EAST.name, **census)
    busy, running = len(runners.working), len(runners.working) + len(runners.waiting)
    runners = replace(runners, created=running, scheduled=running, running=running, busy=busy)
    counts = runner_set(EAST, desired=wanted, current=wanted, running=running, pending=len(runners.stopped))
    jobs = RunnerJobs(EAST.namespace, EAST.name, busy, started_at, "", interrupted, complete=True)
    changes = {"runner_sets": (counts,), "runner_jobs": (jobs,), "runner_census": (runners,)}
    return cluster_obs("east", at, scale_sets=(replace(EAST, min_runners=warm),), **changes)


def play(seconds, cluster, github=lambda _: {}):
    """Return the assessment after a quiet first poll and so many seconds more. By default GitHub lists nothing."""
    daemon = Daemon()
    daemon.walk(snapshot(START - POLL, github=github_obs(START - POLL, runners=None, queue=None)))
    for at in (START + number * POLL for number in range(int(seconds / POLL) + 1)):
        at_github = github_obs(at, **{"runners": None, "queue": None, **github(at)})
        seen = daemon.walk(snapshot(at, cluster(at), github=at_github))
    return seen
