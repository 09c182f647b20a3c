"""A rule that nothing notices is no rule: each broken judgement is caught by a scenario file or by a case."""

from pathlib import Path

import pytest
from long.assess.mutants import MUTANTS, Mutant
from support.e2e.play import play

from monitor.demo.scenario import named

pytestmark = pytest.mark.anyio


async def noticed(mutant: Mutant, folder: Path) -> list[str]:
    """What is not as it should be."""
    if mutant.case is None:
        wrong, _ = await play(named(mutant.scenario), folder, briefly=True)
        return wrong
    try:
        mutant.case()
    except AssertionError as error:
        return [str(error) or "the case fails"]
    return []


@pytest.mark.parametrize("mutant", MUTANTS, ids=lambda one: one.broken)
async def test_mutant_is_caught(mutant: Mutant, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    mutant.patch(monkeypatch)
    assert await noticed(mutant, tmp_path) != []


@pytest.mark.parametrize("mutant", [one for one in MUTANTS if one.case is not None], ids=lambda one: one.broken)
async def test_unmodified_code_passes_the_case(mutant: Mutant, tmp_path: Path) -> None:
    # That it passes the scenarios is shown where every one of them is played.
    assert await noticed(mutant, tmp_path) == []
