"""Every command in the README and the guides is run by a test."""

import re

import pytest
from support.docs.pages import ROOT
from support.guides.steps import ELSEWHERE, EXCEPTIONS, PAGES, RUN, steps


@pytest.mark.parametrize("page", PAGES)
def test_every_command_has_a_test(page):
    covered = EXCEPTIONS.union(*RUN.values())
    assert [f"line {step.line}: {step.text}" for step in steps(page) if step not in covered] == []


def test_every_listed_test_exists_and_has_commands():
    source = "".join(path.read_text("utf-8") for path in (ROOT / "tests/real/guides").glob("test_*.py"))
    assert sorted(re.findall(r"^def (test_\w+)\(guide\b", source, re.MULTILINE)) == sorted(RUN)
    assert [test for test, listed in RUN.items() if not listed] == []


def test_exceptions_cover_no_new_commands():
    assert [listed for *_, count, listed in ELSEWHERE if len(listed) != count] == []


def test_commands_that_are_run_elsewhere_still_are():
    assert [(path, text) for path, text, *_ in ELSEWHERE if text not in (ROOT / path).read_text("utf-8")] == []
