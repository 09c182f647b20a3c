"""Install the program, set up completion and tag a release, with the commands from the guides."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
from support.docs.pages import ROOT

from monitor import __version__

pytestmark = pytest.mark.full


SYSTEM_PATH = "/usr/bin:/bin"

needs_system_python = pytest.mark.skipif(not Path("/usr/bin/python3").exists(), reason="there is no /usr/bin/python3")


def check_out(guide):
    """Give a new user a checkout, the system's own Python, and no virtual environment. pip keeps its settings."""
    listed = ["git", "ls-files", "--cached", "--others", "--exclude-standard"]
    for name in subprocess.run(listed, cwd=ROOT, capture_output=True, text=True, check=True).stdout.splitlines():
        if (ROOT / name).is_file():
            (guide.folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, guide.folder / name)
    for_pip = re.compile(r"PIP_.*|.*_PROXY|SSL_CERT_.*|REQUESTS_CA_BUNDLE", re.IGNORECASE)
    guide.environ |= {name: value for name, value in os.environ.items() if for_pip.fullmatch(name)}
    guide.environ |= {
        "PATH": SYSTEM_PATH,
        "XDG_CONFIG_HOME": os.environ.get("XDG_CONFIG_HOME", str(Path.home() / ".config")),
        "XDG_CACHE_HOME": os.environ.get("XDG_CACHE_HOME", str(Path.home() / ".cache")),
        "PIP_REQUIRE_VIRTUALENV": "1",  # protects a system that lacks Debian's own guard
        "PIP_COMPILE": "no",  # byte-compiling the Kubernetes client takes longer than the rest
    }


@pytest.mark.slow
@pytest.mark.real("image")
@needs_system_python
def test_first_commands(guide):
    """Each command sets up what it needs. ``.ci/run`` runs both at their full length."""
    check_out(guide)
    guide.environ |= {"DEMO": "--one-cluster", "TEST": "-n 0 tests/e2e/docs/test_command_coverage.py"}
    demo, tests = guide.run().values()
    assert "All pools are healthy" in demo
    assert " passed" in tests


@pytest.mark.real("image")
@needs_system_python
def test_install_with_make(guide):
    check_out(guide)
    guide.run()
    assert guide.shell("command -v arc-monitor") == f"{guide.home}/.local/bin/arc-monitor\n"
    shutil.rmtree(guide.folder / "monitor")  # the command doesn't depend on the checkout
    assert guide.shell("arc-monitor --version && kubectl-arc_monitor --version") == f"arc-monitor {__version__}\n" * 2
    guide.shell("make uninstall")
    assert [path for path in (guide.home / ".local").rglob("*") if not path.is_dir()] == []


@pytest.mark.slow
@pytest.mark.real("image")
@needs_system_python
def test_install_with_pip(guide):
    check_out(guide)
    guide.run()
    assert guide.shell("command -v arc-monitor") == f"{guide.folder}/arc-monitor/bin/arc-monitor\n"
    assert guide.shell("arc-monitor --version") == f"arc-monitor {__version__}\n"


@pytest.mark.real("fish")
def test_shell_completion(guide):
    (guide.home / ".config/fish/completions").mkdir(parents=True)  # fish creates it when it first starts
    guide.run()
    assert "arc-monitor __complete" in guide.shell("complete -p arc-monitor")
    assert guide.shell("fish -c \"complete -C 'arc-monitor stat'\"").startswith("status")


@pytest.mark.skipif(shutil.which("ssh-keygen") is None, reason="ssh-keygen is not on PATH")
def test_git_tags(guide):
    guide.shell(
        "ssh-keygen -q -t ed25519 -N '' -f key && git init -q --bare fork && git init -q --bare upstream && git init -q"
        " && git config user.name Test && git config user.email test@example.com && git config gpg.format ssh"
        " && git config user.signingkey key && git remote add origin upstream && git commit -q --allow-empty -m Start"
    )
    guide.names = {"https://git.example/platform/arc-monitor.git": "fork"}
    guide.run(until="git tag --sign")
    assert guide.shell("git -C fork tag") == f"v{__version__}\n"
    guide.shell(f"git tag --delete v{__version__}")
    guide.run()
    assert "BEGIN SSH SIGNATURE" in guide.shell(f"git -C upstream cat-file tag v{__version__}")
