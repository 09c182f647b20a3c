"""A sample of the random hours of ``make effects``, and proof that their judge notices damage."""

import pytest
from support.effects.hours import play

from monitor.act.stranded_search import Found
from monitor.observe.github.workflows import GitHubJobs

pytestmark = [pytest.mark.anyio, pytest.mark.full]


@pytest.mark.parametrize("seed", [8, 14])
async def test_reruns_damage_no_workflow(seed):
    result = await play(seed)
    assert (result.problems, result.touched > 0) == ([], True)


async def test_jobs_of_a_region_whose_outage_github_never_confirms_are_listed():
    result = await play(55036)
    assert (result.problems, result.listed > 0) == ([], True)


async def test_judge_notices_an_ordinary_cancellation_and_unlisted_jobs(monkeypatch):
    cancel = GitHubJobs.cancel
    monkeypatch.setattr(GitHubJobs, "cancel", lambda *arguments, **_: cancel(*arguments))
    monkeypatch.setattr(Found, "jobs", [])
    problems = "\n".join((await play(14)).problems)
    assert "ran after {'test': 'cancelled'}" in problems
    assert "not listed" in problems
