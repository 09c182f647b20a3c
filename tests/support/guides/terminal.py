"""A bash session that runs the commands of a guide, with its own home directory, kubeconfig and ``gh``."""

import os
import re
import subprocess
import sys
import time
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

from support.cli.site import LONG_TIMEOUTS, TIMEOUT, ServedWorld, Site, new_site
from support.docs.pages import ROOT
from support.guides.steps import Step

from monitor.cli.options import Exit

INSTALL_TIMEOUT = 600.0


class Guide:
    """The commands that one test has to run.

    Attributes:
        folder: the working directory.
        left: commands that have not run yet.
        names: replacements for the page's placeholders and example values.
        enter: the command that runs the shell in a sandbox, if there is one.
    """

    def __init__(self, folder: Path, listed: list[Step]) -> None:
        self.folder, self.left = folder, list(listed)
        self.names: dict[str, str] = {}
        self.enter: tuple[str, ...] = ()
        self.home = folder / "home"
        (self.home / "bin").mkdir(parents=True)
        self.environ = {
            "PATH": f"{self.home}/bin:{os.environ['PATH']}",
            "HOME": str(self.home),
            "KUBECONFIG": str(self.home / "kubeconfig"),
            "COLUMNS": "120",
            "LANG": "C.UTF-8",
        }
        self.program("arc-monitor", f'PYTHONPATH="{ROOT}" exec "{sys.executable}" -m monitor "$@"')

    def program(self, name: str, script: str) -> None:
        """Put a shell script on the PATH."""
        path = self.home / "bin" / name
        path.write_text(f"#!/bin/sh\n{script}\n", "utf-8")
        path.chmod(0o700)

    def log_in(self, served: ServedWorld) -> None:
        """Provide a ``gh`` that is logged in to the simulated GitHub."""
        self.program("gh", f'exec "{sys.executable}" "{ROOT}/tests/support/docs/gh.py" "$@"')
        self.environ |= {"GH_API": served.places.api, "GH_LOGIN": served.world.github.token}

    def take(self, start: str) -> Step:
        """Return the next command, which must start with this text, for the test to run itself."""
        step = self.left.pop(0)
        assert step.text.startswith(start), step
        return step

    def run(self, *, until: str = "", exits: Mapping[str, Collection[int]] | None = None) -> dict[str, str]:
        """Run all commands before the first that starts with ``until``; return each one's output by its text.

        Args:
            until: by default, all remaining commands run.
            exits: allowed exit statuses other than 0 alone, by the start of the command.
        """
        printed = {}
        while self.left and not (until and self.left[0].text.startswith(until)):
            text = self.left.pop(0).text
            allowed = next((codes for start, codes in (exits or {}).items() if text.startswith(start)), {0})
            printed[re.sub(r"\s+# .*", "", text)] = self.shell(self.filled(text), allowed)
        assert self.left or not until, f"no command starts with {until}"
        return printed

    def shell(self, command: str, allowed: Collection[int] = (0,)) -> str:
        """Run a command, answer its prompt with yes, and return its output. Shell state is kept."""
        state = self.home / "session"
        state.touch()
        save = f'code=$?; (export -p; declare -f; complete -p) > "{state}"; exit $code'
        script = f'set -ao pipefail; . "{state}"\n{command}\n{save}'
        deadline = time.monotonic() + TIMEOUT
        while True:
            done = subprocess.run(
                [*self.enter, "bash", "--norc", "-c", script],
                input="y\n",
                cwd=self.folder,
                env=self.environ,
                capture_output=True,
                text=True,
                timeout=INSTALL_TIMEOUT,
                check=False,
            )
            # On a busy machine, a standby can be unready for a moment. See ``cli.site.retry_while_refused``.
            refused = command.startswith("arc-monitor ") and done.returncode == Exit.REFUSED
            if not refused or time.monotonic() > deadline:
                break
        assert done.returncode in allowed, f"$ {command}\n{done.stdout}{done.stderr}"
        return done.stdout

    def filled(self, text: str) -> str:
        """Return a command with its placeholders replaced."""
        if not self.names:
            return text
        names = "|".join(map(re.escape, sorted(self.names, key=len, reverse=True)))
        return re.sub(rf"(?<![\w$])({names})(?!\w)", lambda match: self.names[match[1]], text)


@contextmanager
def monitored(guide: Guide, served: ServedWorld, **changes: object) -> Iterator[Site]:
    """Run a daemon for the pool ``linux``, with its configuration in the guide's working directory."""
    with new_site(guide.folder, served, timing=LONG_TIMEOUTS, **changes) as site:
        del site.document["pools"]["gpu"]
        site.start()
        site.ready()
        yield site
