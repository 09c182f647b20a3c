"""Values that older versions stored only as sentences are read from those."""

import json
from dataclasses import replace

import pytest
from support.store.values import LEFT, intent

from monitor.model.switch import Intent
from monitor.store.codec import decode, encode


def read_back(obstacle="", unknown=()):
    """Return the stranded jobs of a switch that was stored without the newer fields."""
    job = replace(LEFT.jobs[0], status="completed", obstacle=obstacle)
    stored = json.loads(encode(replace(intent(), stranded=replace(LEFT, jobs=(job,), unknown=unknown))))
    del stored["stranded"]["too_soon"]
    del stored["stranded"]["jobs"][0]["started"], stored["stranded"]["jobs"][0]["only_unlisted"]
    return decode(Intent, json.dumps(stored)).stranded


@pytest.mark.parametrize(
    ("obstacle", "lost", "only_unlisted"),
    [
        ("it had already started", True, False),
        ("its repository is not in automation.rescue_repositories", False, True),
        ("a newer run has superseded it", False, False),
    ],
)
def test_obstacle_of_an_older_version_keeps_its_meaning(obstacle, lost, only_unlisted):
    [job] = read_back(obstacle).jobs
    assert (job.lost, job.only_unlisted) == (lost, only_unlisted)


@pytest.mark.parametrize(
    ("line", "too_soon"),
    [
        ("More jobs may become stranded, because GitHub can keep assigning jobs to a scale set", True),
        ("whether more jobs are stranded: it is too early to say", True),
        ("jobs of 3 more runs", False),
    ],
)
def test_early_search_of_an_older_version_is_recognised(line, too_soon):
    assert read_back(unknown=("Other repositories were not checked.", line)).too_soon is too_soon
