"""What ``check`` says about GitHub: lists that are seen in part, and the requests per hour."""

import pytest
from support.e2e.rig import Rig

from monitor.onboard.check import preflight
from monitor.onboard.check.results import Result
from monitor.onboard.check_facts import gather

pytestmark = pytest.mark.anyio


async def facts_of(rig):
    return await gather(rig.settings, rig.clock, rig.seams())


@pytest.mark.parametrize(("token", "warns"), [("github_pat_limited", True), ("ghp_classic", False)])
async def test_check_warns_of_credentials_with_partial_visibility(tmp_path, token, warns):
    rig = Rig(tmp_path)
    github = rig.world.github
    github.tokens[token] = github.tokens[github.token]
    (tmp_path / "token").write_text(token)
    rows = [row for row in preflight(await facts_of(rig)) if row.check == "access lists" and "github" in row.area]
    assert [row.result for row in rows] == [Result.WARN] * warns
    assert all("hide some entries in arc-eu-west and arc-us-east" in row.text for row in rows)


@pytest.mark.parametrize(
    ("interval", "duration"),
    [
        (20, 60),
        pytest.param(120, 300, marks=pytest.mark.full),
        pytest.param(5, 200, marks=pytest.mark.full),
    ],
)
async def test_check_predicts_the_requests_per_hour_within_a_quarter(tmp_path, interval, duration):
    rig = Rig(tmp_path, interval=interval, duration=duration, options={"max_runners": 100})
    seconds = max(600, 30 * interval)
    for _ in range(seconds // 5):
        rig.clock.advance(5)
    await rig.daemon.poll("github/acme")
    before = rig.world.github.traffic.counted
    for _ in range(seconds // 15):
        rig.clock.advance(15)
        await rig.daemon.poll("github/acme")
    measured = (rig.world.github.traffic.counted - before) * 3600 / seconds
    facts = await facts_of(rig)
    assert facts.connections["acme"].busy == pytest.approx(measured, rel=0.25)
    assert any("one per run for the job log" in row.text for row in preflight(facts))
