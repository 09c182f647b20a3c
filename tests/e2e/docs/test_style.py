"""The check of the wording, which every scenario's output must pass in ``e2e/scenarios/test_scenario_files.py``."""

import pytest
from support.paths import ROOT
from support.wording.style import AVOIDED, LONGEST, own_words, sentences, violations


@pytest.mark.parametrize(
    ("text", "accepted"),
    [
        ("Runners aren't starting in eu-west. Can't tell whether jobs are queued.", True),
        ("The daemon will shut down.", True),
        ("The value is `shut` in the API.", True),
        ("See runbooks/listener-astray for details.", True),
        ("word " * LONGEST, True),
        ("word " * (LONGEST + 1), False),
        ("Nobody takes over.", False),
        ("The gate is shut.", False),
        ("It is not known how many wait.", False),
        ("Over: A cluster is down", False),
    ],
)
def test_only_plain_sentences_are_accepted(text, accepted):
    assert (violations([text]) == []) is accepted


@pytest.mark.parametrize("pattern", ["README.md", "config.example.yaml", "alerts/*.yaml", "docs/runbooks/*.md"])
def test_shipped_text_avoids_unidiomatic_words(pattern):
    texts = [path.read_text("utf-8") for path in ROOT.glob(pattern)]
    assert texts
    assert [sentence for sentence in sentences(texts) if AVOIDED.search(own_words(sentence))] == []
