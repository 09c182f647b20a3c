"""Install the program, set up completion and tag a release, with the commands from the guides."""

import os
import shutil

import pytest
from support.docs.pages import ROOT

from monitor import __version__

pytestmark = pytest.mark.full


def check_out(guide):
    """Copy the repository to the working directory, and let pip use this machine's index and cache."""
    ignored = shutil.ignore_patterns(".*", "__pycache__", "tests", "dist", "build")
    shutil.copytree(ROOT, guide.folder, ignore=ignored, dirs_exist_ok=True)
    guide.environ = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
    guide.environ["PIP_COMPILE"] = "no"  # byte-compiling the Kubernetes client takes longer than the rest


@pytest.mark.slow
@pytest.mark.real("image")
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
