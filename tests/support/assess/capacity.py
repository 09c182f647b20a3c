"""Polls of a member with given numbers of runners."""

from dataclasses import replace

from support.assess.values import (
    POLL,
    START,
    Daemon,
    cluster_obs,
    counts,
    fleet,
    github_obs,
    group_name,
    pool,
    runner_set,
    scale_set,
    snapshot,
    states,
    waiting,
)

EAST = scale_set("east")


def walk(seconds=480.0, *, running=0, online=0, busy=(), offline=None, jobs=5, fenced=False, gate=None):
    """Give east these runners from the start, while ``jobs`` are queued; return the last assessment.

    ``busy`` has the ids of those with a job, or returns them for the seconds since the start.

    ``offline`` gives the id of the first of two runners that GitHub lists as offline, by the seconds since the start.
    """
    state = states("west", fenced=("east",)) if fenced else states()
    watched = pool()
    if gate:
        watched = pool(members=tuple(replace(one, gate=replace(one.gate, strategy=gate)) for one in watched.members))
    daemon, at, seen = Daemon(fleet(watched), state), START, None
    own = replace(runner_set(EAST), desired=20, current=running, running=running)
    while at <= START + seconds:
        down = {"offline": 2, "first": offline(int(at - START))} if offline else {}
        at_work = busy(int(at - START)) if callable(busy) else busy
        east = counts("east", online=online, busy=at_work, **down)
        runners = {group_name("east"): east, group_name("west"): counts("west")}
        at_github = {"runners": runners, "queue": waiting(at, jobs, at - START + 1.0 if jobs else None)}
        east = cluster_obs("east", at, runner_sets=(own,))
        github = github_obs(at, ("west",) if fenced else ("east",), **at_github)
        seen = daemon.walk(snapshot(at, east, cluster_obs("west", at), github=github))
        at += POLL
    return seen


def of_east(seen, code):
    return next((one for one in seen.findings if (one.code, one.subject.name) == (code, "linux@east")), None)
