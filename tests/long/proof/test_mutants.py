"""Each mutant of the switching code is caught by a story or test that the real code passes."""

from pathlib import Path

import pytest
from long.proof.mutants import MUTANTS, Mutant
from support.mutation import assert_caught
from support.paths import ROOT
from support.proof.beginnings import RuleViolation
from support.proof.rules import RULES

pytestmark = [pytest.mark.anyio, pytest.mark.full]
PAGE = "docs/development/testing.md"
BY_TEST = [mutant for mutant in MUTANTS if isinstance(mutant.caught_by, str)]
BY_STORY = [mutant for mutant in MUTANTS if mutant not in BY_TEST]


@pytest.mark.slow
@pytest.mark.parametrize("mutant", BY_TEST, ids=lambda mutant: mutant.name)
def test_mutant_is_caught_by_its_unit_test(mutant: Mutant) -> None:
    assert_caught(mutant.caught_by, Mutant.__module__, MUTANTS.index(mutant))


@pytest.mark.slow
@pytest.mark.parametrize("mutant", BY_STORY, ids=lambda mutant: mutant.name)
async def test_mutant_is_caught_by_its_story(mutant: Mutant, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "whole").mkdir()
    (tmp_path / "broken").mkdir()
    await mutant.caught_by(tmp_path / "whole")
    mutant.patch(monkeypatch)
    with pytest.raises((AssertionError, pytest.fail.Exception)) as caught:
        await mutant.caught_by(tmp_path / "broken")
    if isinstance(caught.value, RuleViolation):
        assert caught.value.rule == mutant.rule


def test_every_rule_of_safety_has_a_mutant() -> None:
    assert {one.rule for one in MUTANTS} >= {rule for rule in RULES if rule.startswith("S")}


def test_the_tests_that_the_page_names_exist() -> None:
    words = (ROOT / PAGE).read_text(encoding="utf-8").split("`")[1::2]
    for word in (one for one in words if one.startswith("tests/")):
        file, _, name = word.partition("::")
        assert (ROOT / file).exists(), word
        assert not name or f"def {name}(" in (ROOT / file).read_text(encoding="utf-8"), word


def test_every_invariant_names_its_test() -> None:
    page = (ROOT / PAGE).read_text(encoding="utf-8").partition("## Guarantees")[2].partition("##")[0]
    rows = [line.strip("|").split("|") for line in page.splitlines() if line.startswith("| ")][1:]
    assert len(rows) >= 12
    for promise, limit, held in rows:
        assert limit.strip(), promise
        assert "`tests/" in held or "`monitor/" in held, promise
