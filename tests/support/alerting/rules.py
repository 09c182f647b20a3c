"""The shipped alert rules, and promtool."""

import shutil
import subprocess

import pytest
import yaml
from support.paths import ROOT

FILE = ROOT / "alerts" / "arc-monitor.rules.yaml"

RULES_OF_FILE = [rule for group in yaml.safe_load(FILE.read_text())["groups"] for rule in group["rules"]]


def promtool(*arguments: str) -> None:
    tool = shutil.which("promtool")
    if tool is None:
        pytest.skip("promtool is not installed: the alert rules were not tried")
    done = subprocess.run([tool, *arguments], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
