"""The unit file passes systemd's checks, and runs the same command as the image."""

import configparser
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from support.image.dockerfile import ROOT, only, words

UNIT = ROOT / "deploy" / "systemd" / "arc-monitor.service"
EXPOSURE = 20
"""Ten times the exposure level that is allowed; systemd calls up to 2.0 OK, and most services are at 9."""


@pytest.mark.skipif(shutil.which("systemd-analyze") is None, reason="systemd-analyze is not on PATH")
def test_unit_passes_systemd_analyze(tmp_path: Path) -> None:
    unit = tmp_path / UNIT.name
    # systemd-analyze reports an error if the program does not exist.
    unit.write_text(UNIT.read_text("utf-8").replace("/opt/arc-monitor/bin/arc-monitor", sys.executable), "utf-8")
    done = subprocess.run(["systemd-analyze", "verify", str(unit)], capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (0, "")
    hardened = ["systemd-analyze", "security", "--offline=true", f"--threshold={EXPOSURE}", str(unit)]
    done = subprocess.run(hardened, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout


def test_unit_runs_the_same_command_as_the_image() -> None:
    """The image's tests run that program as an unprivileged user, from a tree that it can't write."""
    parser = configparser.ConfigParser(strict=False, interpolation=None)
    parser.optionxform = str  # type: ignore[assignment,method-assign]
    parser.read(UNIT, "utf-8")
    [program], arguments = words(only("ENTRYPOINT")), words(only("CMD"))
    command = parser["Service"]["ExecStart"].split()
    assert command == [f"/opt/arc-monitor/bin/{program}", *arguments, "--config", "/etc/arc-monitor/config.yaml"]
