"""What the on-call engineer gets from a healthy fleet, and from a large one with five faults."""

import io

import pytest
from rich.console import Console
from support.e2e.rig import AWAY, HOME
from support.records.rigs import MINUTE, PAGERDUTY, RecordingRig

from monitor.model.switch import IncidentEvent
from monitor.status.build import document
from monitor.terminal.status import overview

pytestmark = [pytest.mark.anyio, pytest.mark.full]

BLEMISHES = (
    (5, "matrix", 0, {}),
    (5, "runners_slow", 300, {"cluster": HOME, "seconds": 150.0, "count": 4, "node": True}),
    (1, "api_unreachable", 90, {"cluster": HOME}),
    (1, "status_incident", 600, {"state": "degraded_performance"}),
    (2, "github_errors", 180, {"status": 502, "rate": 0.1}),
    (4, "listener_evicted", 30, {"cluster": HOME, "scale_set": "linux"}),
    (2, "listener_rollout", 60, {"cluster": HOME, "scale_set": "linux"}),
    (1, "api_unreachable", 90, {"cluster": AWAY}),
    (1, "github_errors", 40, {"status": 503}),
    (1, "api_flaky", 600, {"cluster": HOME, "share": 0.05}),
    (1, "restart", 0, {}),
)
"""Minor faults of a healthy fleet in a week: count, name, duration in seconds, and arguments."""


def tickets(rig):
    return [text.partition("\n")[0] for text in rig.slack if text.startswith((":warning:", ":rotating_light:"))]


@pytest.mark.slow
async def test_a_healthy_week_sends_no_page_and_at_most_three_tickets(tmp_path):
    """Each minor fault is followed by 20 quiet minutes; the quiet hours between them are skipped."""
    rig = RecordingRig(tmp_path, pools=("linux", "gpu"), interval=0)
    rig.world.add_workload("linux", ("web",), interval=90, duration=120)
    rig.world.add_workload("gpu", ("web",), interval=600, duration=300)
    await rig.run(45 * MINUTE)
    untested = rig.checklist["StandbyUntested"]
    assert document(rig.status).headline.level == "ok"
    for turn in range(max(times for times, *_ in BLEMISHES)):
        for name, seconds, arguments in (blemish[1:] for blemish in BLEMISHES if turn < blemish[0]):
            if name == "matrix":
                rig.queue(50, 240.0)
            elif name == "restart":
                rig.crash()
            else:
                rig.world.faults.during(name, 0, seconds, **arguments)
            await rig.run(seconds + 20 * MINUTE)
    assert untested
    assert rig.sent[PAGERDUTY] == []
    assert not [text for text in rig.slack if ":rotating_light:" in text]
    assert len(tickets(rig)) <= 3, tickets(rig)
    assert sum("Standby is untested" in text for text in tickets(rig)) == 1, rig.slack


async def test_a_chore_neither_joins_nor_prolongs_githubs_outage_and_is_not_resolved_by_it(tmp_path):
    rig = RecordingRig(tmp_path, pools=("linux", "gpu"), interval=120, changes={"defaults": {"mode": "propose"}})
    await rig.run(45 * MINUTE)
    untested = (f"gpu@{AWAY}", f"linux@{AWAY}")
    rig.world.faults.during("github_errors", 0, 10 * MINUTE, status=503)
    lines = set()
    await rig.run(25 * MINUTE, watch=lambda _: lines.add(rig.checklist.get("StandbyUntested")))
    assert lines == {untested}
    rig.world.faults.start("region_dark", cluster=AWAY)
    await rig.run(8 * MINUTE)
    [chore] = [text for text in rig.slack if "Standby is untested" in text]
    assert "/incidents/" not in chore
    assert "`arc-monitor drill " in chore
    assert [text for text in rig.slack if "Resolved: " in text and "GitHub was degraded" in text]
    history = await rig.store.history(limit=1000)
    [began] = (one for one in history if one.what == IncidentEvent.BEGAN)
    assert "GitHub" in began.sentence
    [standby] = [text for text in rig.slack if f"Cluster is unreachable: {AWAY}" in text]
    assert "/incidents/" not in standby, "it delays no job"


REGIONS = {region: tuple(f"ci-{region}-{zone}" for zone in "abc") for region in ("use1", "usw2", "euw1", "apne1")}
CLUSTERS = [name for names in REGIONS.values() for name in names]
KINDS = ("linux-small", "linux-large", "arm64", "dind", "gpu")
TEAMS = {f"team{number}": (home, CLUSTERS[(number + 3) % 12]) for number, home in enumerate(CLUSTERS)}


class LargeRig(RecordingRig):
    def document(self):
        pools = {
            f"{team}-{kind}": {
                "canary_repositories": ["acme/canary"],
                "members": [{"cluster": cluster, "runner_group": f"{team}-{cluster}"} for cluster in places],
            }
            for team, places in TEAMS.items()
            for kind in KINDS
        }
        return {**super().document(), "pools": pools, "defaults": {"mode": "propose"}}


@pytest.mark.slow
async def test_five_faults_in_sixty_pools_fit_one_screen(tmp_path):
    rig = LargeRig(tmp_path, regions=REGIONS, pools=(), interval=0)
    world = rig.world
    repositories = tuple(world.github.repository(name) for name in ("canary", "web"))
    for team, places in TEAMS.items():
        for cluster, served in zip(places, (repositories, repositories[:1]), strict=True):
            world.github.add_group(f"{team}-{cluster}", served)
            for kind in KINDS:
                world.arcs[cluster].install(f"{team}-{kind}", f"{team}-{cluster}", min_runners=0, max_runners=20)
    await rig.run(3 * MINUTE)
    faults = {
        "ci-use1-a": ("region_dark", {}),
        "ci-use1-b": ("runners_pending", {}),
        "ci-euw1-a": ("listener_hang", {"scale_set": "team6-gpu"}),
        "ci-usw2-c": ("runners_pending", {}),
        "ci-apne1-c": ("api_unauthorised", {}),
    }
    for cluster, (name, arguments) in faults.items():
        world.faults.start(name, cluster=cluster, **arguments)
        for kind in KINDS:
            world.add_workload(f"team{CLUSTERS.index(cluster)}-{kind}", ("web",), interval=120, duration=60)
    await rig.run(10 * MINUTE)

    def screen(**options):
        console = Console(file=io.StringIO(), width=80, height=24, color_system=None)
        console.print(overview(document(rig.status), **options), crop=False)
        return console.file.getvalue()

    text = screen()
    assert len(text.splitlines()) < 24
    assert [line for line in text.splitlines() if len(line) > 80 and "$ " not in line] == []
    assert [cluster for cluster in faults if cluster not in text] == []
    assert len(rig.incidents) == 4
    assert all(name in screen(every=True) for name in rig.settings.fleet.pools)
