"""History entries in which older versions stored values as parts of a sentence."""

import pytest

from monitor.model.switch import HistoryEntry
from monitor.status.switches import history_doc


@pytest.mark.parametrize(
    ("stored", "code", "sentence"),
    [
        ("Previously healthy. RegionDark: eu-west is down.", "RegionDark", "eu-west is down."),
        ("was not known: RegionDark: eu-west is down", "RegionDark", "eu-west is down"),
        ("proposed: move linux from eu-west to us-east: eu-west is down", "", "eu-west is down"),
        ("Started monitoring. Active in eu-west.", "", "Active in eu-west."),
        ("Previously unhealthy.", "", "Previously unhealthy."),
    ],
)
def test_entry_of_an_older_version_is_shown_like_a_new_one(stored, code, sentence):
    shown = history_doc(HistoryEntry(0.0, "linux", "member linux@eu-west failed", stored))
    assert (shown.code, shown.sentence) == (code, sentence)
