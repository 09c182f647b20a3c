"""Each mutant of ``assess`` and ``decide`` is caught by a scenario file, a case or a unit test."""

from pathlib import Path

import pytest
from long.assess.mutants import MUTANTS, Mutant
from support.e2e.play import play
from support.mutation import assert_caught

from monitor.demo.scenario import named

pytestmark = pytest.mark.anyio


async def noticed(mutant: Mutant, folder: Path) -> list[str]:
    """Return the failures of a mutant's scenario or case."""
    if mutant.case is None:
        wrong, _ = await play(named(mutant.scenario), folder, briefly=True)
        return wrong
    try:
        mutant.case()
    except AssertionError as error:
        return [str(error) or "the case fails"]
    return []


@pytest.mark.slow
@pytest.mark.parametrize("mutant", [one for one in MUTANTS if one.test], ids=lambda one: one.broken)
def test_mutant_is_caught_by_its_unit_test(mutant: Mutant) -> None:
    assert_caught(mutant.test, Mutant.__module__, MUTANTS.index(mutant))


@pytest.mark.slow
@pytest.mark.parametrize("mutant", [one for one in MUTANTS if not one.test], ids=lambda one: one.broken)
async def test_mutant_is_caught(mutant: Mutant, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    mutant.patch(monkeypatch)
    assert await noticed(mutant, tmp_path) != []


@pytest.mark.slow
@pytest.mark.parametrize("mutant", [one for one in MUTANTS if one.case is not None], ids=lambda one: one.broken)
async def test_unmodified_code_passes_the_case(mutant: Mutant, tmp_path: Path) -> None:
    # The scenario files and unit tests already run on the unmodified code.
    assert await noticed(mutant, tmp_path) == []
