"""The judge of harm: its limits, its independence, and that it catches a daemon that does harm."""

import ast
from dataclasses import replace
from pathlib import Path

import pytest
from support.harm import judge
from support.harm.hours import hour
from support.harm.judge import Totals, harm
from support.harm.play import compare

from monitor.model.switch import Fence

ALONE = Totals(minutes=100, ended=100, failed=5, twice=0, lost=0)


@pytest.mark.parametrize(
    ("changes", "restricted", "words"),
    [
        ({"minutes": 155}, False, ""),
        ({"minutes": 156}, False, "waited"),
        ({"minutes": 5000}, True, ""),
        ({"failed": 15}, False, ""),
        ({"failed": 16}, True, "failed"),
        ({"failed": 50, "ended": 1000}, False, ""),
        ({"twice": 1}, True, "ran twice"),
        ({"lost": 1}, True, "lost"),
    ],
)
def test_harm_begins_beyond_the_margins(changes, restricted, words):
    found = harm(replace(ALONE, **changes), ALONE, restricted=restricted)
    assert [words in text for text in found] == ([True] if words else [])


def test_judge_imports_only_the_simulator():
    tree = ast.parse(Path(judge.__file__).read_text())
    modules = {node.module for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)}
    assert {name.split(".")[1] for name in modules if name.startswith("monitor")} == {"sim"}


@pytest.mark.full
@pytest.mark.anyio
async def test_fence_that_never_reopens_is_found_harmful(tmp_path, monkeypatch):
    monkeypatch.setattr(Fence, "keeps_closed", lambda *_: True)
    assert "waited" in (await compare(hour(1, 37), tmp_path)).harm[0]


@pytest.mark.full
@pytest.mark.anyio
@pytest.mark.parametrize(
    ("seed", "number"),
    [
        (1, 37),
        (1, 44),
        (1, 67),
        (1, 89),
        (2, 28),
        (4127, 182),
        (8817, 88),
        (8817, 264),
        (9341, 40),
        (26227, 31),
        (26227, 157),
    ],
)
async def test_hour_with_several_faults_does_no_harm_and_is_reported_correctly(seed, number, tmp_path):
    found = await compare(hour(seed, number), tmp_path)
    assert (found.harm, found.untrue) == ([], [])
