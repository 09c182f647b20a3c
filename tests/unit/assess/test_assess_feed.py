"""Job starts from webhooks count as evidence from GitHub, like a busy runner."""

import pytest
from support.assess.values import POLL, START, Daemon, cluster_obs, counts, github_obs, group_name, no_runners, snapshot

from monitor.model.github import JobFeed, RunnerCounts


def last_job(*polled: tuple[dict[str, float], dict[str, RunnerCounts]]) -> float | None:
    """Return when a job last started in west, after polls with these starts and these runners."""
    daemon = Daemon()
    seen = None
    for number, (starts, runners) in enumerate(polled):
        at = START + number * POLL
        github = github_obs(at, feed=JobFeed(starts=starts), runners=runners)
        seen = daemon.walk(snapshot(at, cluster_obs("east", at), github=github))
    assert seen is not None
    return seen.last_job_at.get("linux@west")


IDLE = no_runners()
BUSY = IDLE | {group_name("west"): counts("west", online=1, busy=(7,))}
WEST = group_name("west")


@pytest.mark.parametrize(
    ("polled", "last"),
    [
        pytest.param([({}, IDLE)], None, id="nothing"),
        pytest.param([({WEST: START - 9}, IDLE)], START - 9, id="a start"),
        pytest.param([({WEST.upper(): START - 9}, IDLE)], START - 9, id="names go without regard to case"),
        pytest.param([({"another": START - 9}, IDLE)], None, id="another group's"),
        pytest.param([({WEST: START - 9}, IDLE), ({}, IDLE)], START - 9, id="it is remembered"),
        pytest.param([({WEST: START}, IDLE), ({WEST: START - 99}, IDLE)], START, id="it never goes back"),
        pytest.param([({}, IDLE), ({WEST: START - 9}, BUSY)], START + POLL, id="a runner seen busy is later news"),
    ],
)
def test_the_newest_start_counts(polled: list[tuple[dict[str, float], dict[str, RunnerCounts]]], last: float) -> None:
    assert last_job(*polled) == last
