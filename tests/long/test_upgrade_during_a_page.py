"""Upgrade from the last release without a sent log, and roll back to it, in the middle of an incident."""

import json
import os
import subprocess
import sys

import pytest
from support.paths import ROOT

pytestmark = pytest.mark.full

RELEASE = "147d24e6"
END = 1500


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    command = ["git", "archive", RELEASE, "monitor", "tests/support"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, check=False)
    if done.returncode:
        pytest.skip(f"commit {RELEASE} is not in this clone; fetch the whole history")
    folder = tmp_path_factory.mktemp("release")
    subprocess.run(["tar", "-x"], input=done.stdout, cwd=folder, check=True)
    return folder


def run(checkout, folder, first, last):
    command = [sys.executable, "-P", ROOT / "tests/support/alerting/one_process.py", folder, str(first), str(last)]
    environment = {**os.environ, "PYTHONPATH": f"{checkout}:{checkout / 'tests'}"}
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


@pytest.mark.parametrize(
    "turns",
    [
        {"old": (0, 200), "new": (200, END)},
        {"old": (0, 280), "new": (700, END)},
        {"old": (0, 400), "new": (400, END)},
        {"new": (0, 200), "old": (200, END)},
        {"new": (0, 280), "old": (700, END)},
        {"new": (0, 100), "old": (100, 200), "new again": (200, END)},
    ],
    ids=["upgrade", "ends during the upgrade", "while recovering", "rollback", "ends during the rollback", "both"],
)
def test_one_page_is_opened_and_resolved(turns, release, tmp_path):
    (tmp_path / "slack").write_text("https://slack.example/hook")
    (tmp_path / "key").write_text("R0123456789")
    received = [run(release if name == "old" else ROOT, tmp_path, *seconds) for name, seconds in turns.items()]
    pages = {event["dedup_key"]: event["event_action"] for part in received for event in part["pagerduty"]}
    assert [*pages.values()] == ["resolve"]
    # The older release takes an alert that it has never seen for one that waited for the digest.
    if turns.get("old") != (700, END):
        assert "Resolved: " in [text for part in received for text in part["slack"]][-1]
