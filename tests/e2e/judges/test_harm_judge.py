"""The judge of harm: its limits, its independence, and that it catches a daemon that does harm."""

import ast
import math
from dataclasses import replace
from pathlib import Path

import pytest
from support.e2e.play import ScenarioRig
from support.harm import judge
from support.harm.exemptions import exemptions
from support.harm.hours import hour
from support.harm.judge import Exemption, Totals, Wait, exempt_seconds, harm
from support.harm.play import compare

from monitor.decide import overflow
from monitor.decide.overflow import PoolLoad
from monitor.demo.scenario import named
from monitor.demo.scenario.schema import Event, FleetPart
from monitor.model.switch import Fence
from monitor.onboard.setup.survey import Layout

ALONE = Totals(minutes=100, ended=100, failed=5, twice=0, lost=0)


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"minutes": 155}, ""),
        ({"minutes": 156}, "waited"),
        ({"minutes": 5000, "exempt": 4845}, ""),
        ({"minutes": 5000, "exempt": 4844}, "waited"),
        ({"failed": 15}, ""),
        ({"failed": 16}, "failed"),
        ({"failed": 50, "ended": 1000}, ""),
        ({"twice": 1}, "ran twice"),
        ({"lost": 1}, "lost"),
    ],
)
def test_harm_begins_beyond_the_margins(changes, words):
    found = harm(replace(ALONE, **changes), ALONE)
    assert [words in text for text in found] == ([True] if words else [])


@pytest.mark.parametrize(
    ("wait", "seconds"),
    [
        (Wait("linux", 0, 90), 0),
        (Wait("linux", 0, 150), 50),
        (Wait("linux", 150, 500), 350),
        (Wait("linux", 150, math.inf), 850),
        (Wait("linux", 200, 500), 0),
        (Wait("gpu", 150, 180), 0),
    ],
)
def test_exemption_covers_only_its_pools_and_its_time(wait, seconds):
    assert exempt_seconds(wait, [Exemption({"linux"}, 100, 200)], now=1000) == seconds


PAUSE = {"at": "1m", "ask": "pause", "target": "gpu"}


@pytest.mark.parametrize(
    ("fleet", "timeline", "expected"),
    [
        ({}, [], []),
        ({}, [PAUSE | {"for": "2m"}], [Exemption({"linux", "gpu"}, 60, 180)]),
        ({"layout": "name-per-cluster"}, [PAUSE], [Exemption({"gpu"}, 60)]),
        ({}, [PAUSE, {"at": "5m", "ask": "unpause", "target": "gpu"}], [Exemption({"linux", "gpu"}, 60, 300)]),
        ({}, [PAUSE, {"at": "5m", "ask": "unpause", "target": "arm"}], [Exemption({"linux", "gpu"}, 60)]),
        ({}, [{"at": "0s", "ask": "drain", "target": "eu-west"}], [Exemption({"linux", "gpu", "arm"}, 0)]),
        ({"layout": "name-per-cluster", "config": {"pools": {"gpu": {"overflow": "never"}}}}, [], [Exemption({"gpu"})]),
    ],
)
def test_commands_and_settings_exempt_the_pools_behind_their_gates(fleet, timeline, expected, tmp_path):
    rig = ScenarioRig(tmp_path, fleet=FleetPart(pools=["linux", "gpu"], local_pools={"arm": "eu-west"}, **fleet))
    assert exemptions(rig.settings.fleet, [Event.of(entry) for entry in timeline], 0.0) == expected


def test_random_hours_use_every_layout_of_setup_with_its_settings(tmp_path):
    fleets = [ScenarioRig(tmp_path, fleet=hour(1, number).fleet).settings.fleet for number in range(len(Layout))]
    linux = [fleet.pools["linux"] for fleet in fleets]
    assert [
        (pool.policy.serve, pool.policy.overflow, pool.exclusive, bool(pool.canary_workflow)) for pool in linux
    ] == [
        ("one", "on-load", False, True),
        ("all", "on-failure", False, True),
        ("one", "on-failure", True, False),
        ("all", "on-failure", False, True),
    ]


def test_judge_imports_only_the_simulator():
    tree = ast.parse(Path(judge.__file__).read_text())
    modules = {node.module for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)}
    assert {name.split(".")[1] for name in modules if name.startswith("monitor")} == {"sim"}


@pytest.mark.full
@pytest.mark.anyio
async def test_fence_that_never_reopens_is_found_harmful(tmp_path, monkeypatch):
    monkeypatch.setattr(Fence, "keeps_closed", lambda *_: True)
    assert "waited" in (await compare(named("W7"), tmp_path)).harm[0]


@pytest.mark.slow
@pytest.mark.anyio
async def test_gain_of_one_pool_does_not_pay_for_the_loss_of_another(tmp_path, monkeypatch):
    monkeypatch.setattr(PoolLoad, "_lacks_room_without", lambda *_: False)
    found = await compare(named("J1a"), tmp_path)
    assert [text.partition(" waited")[0] for text in found.harm] == ["gpu: jobs"]


@pytest.mark.sweep
@pytest.mark.full
@pytest.mark.anyio
@pytest.mark.parametrize(
    ("name", "reason", "step"), [("O1", "why_unneeded", "overflow"), ("O3", "_why_reopen", "shed")]
)
async def test_temporary_step_that_never_ends_is_found_harmful(name, reason, step, tmp_path, monkeypatch):
    monkeypatch.setattr(overflow, reason, lambda *_: "")
    assert any(f"{step} has not ended" in text for text in (await compare(named(name), tmp_path)).harm)
