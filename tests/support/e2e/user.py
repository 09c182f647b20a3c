"""A user of one of the three installations, who types commands beside the daemon, in simulated time.

The commands are the real ones, from ``main`` on. They find the configuration and the store where a user's would.
"""

import asyncio
import io
import os
import re
import shlex
import sys
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass, field
from pathlib import Path
from unittest import mock

import pytest
import yaml
from support.cli.site import CommandResult
from support.e2e.installations import PLANNED
from support.e2e.rig import Rig

from monitor.cli import submit
from monitor.cli.main import main
from monitor.config import load
from monitor.daemon.daemon import Daemon
from monitor.demo.installations import kubeconfig
from monitor.store.lock import FileLease
from monitor.store.sqlite import SqliteStore
from monitor.system.paths import generated_config


@dataclass
class User(Rig):
    """A rig with a home folder, which is also the working directory."""

    monkeypatch: pytest.MonkeyPatch = field(kw_only=True)

    def __post_init__(self) -> None:
        self.home, patch = self.folder, self.monkeypatch
        for name in [
            name for name in os.environ if re.fullmatch("GH_.*|GITHUB_.*TOKEN|ARC_MONITOR_CONFIG|XDG_.*", name)
        ]:
            patch.delenv(name)
        for name, path in {"HOME": "", "PATH": "bin", "KUBECONFIG": "kubeconfig"}.items():
            patch.setenv(name, str(self.home / path))
        patch.chdir(self.home)
        self.folder = self.home if self.installation == PLANNED else generated_config().parent
        self.folder.mkdir(parents=True, exist_ok=True)
        self.whole = self.recorded = True
        self.changes = {"web": {"listen": "127.0.0.1:0"}, **self.changes}
        super().__post_init__()
        (self.folder / "config.yaml").write_text(yaml.safe_dump(self.document()))
        (self.home / "kubeconfig").write_text(yaml.safe_dump(kubeconfig(self.world)))
        (self.home / "github-token").write_text((self.folder / "token").read_text())

    def make_store(self) -> SqliteStore:
        return SqliteStore.open(self.settings.store.sqlite, self.clock)

    def start(self) -> Daemon:
        return self.make_daemon(self.store, FileLease(self.settings.store.sqlite), self.seams())

    async def restart(self, config: Path) -> None:
        """Stop the daemon, and start one with this configuration."""
        await self.daemon.stop()
        self.settings = load(config)
        self.store = self.make_store()
        self.crash()

    async def types(self, line: str) -> CommandResult:
        """Run an ``arc-monitor`` command. The daemon runs whenever the command waits, and every question gets a yes.

        ``run`` ends where it would begin to serve, and ``--watch`` after its first screen.
        """
        waiting = _Waiting(self, asyncio.get_running_loop())
        out, err = io.StringIO(), io.StringIO()
        with (
            mock.patch.multiple(sys, argv=shlex.split(line), stdin=io.StringIO("y\n")),
            mock.patch.multiple("time", time=self.clock.now, sleep=mock.Mock(side_effect=KeyboardInterrupt)),
            mock.patch.multiple(submit, _wait=waiting.for_answer, _POLL_INTERVAL=0.0),
            mock.patch("monitor.daemon.process.serve", _serve),
            mock.patch("monitor.daemon.components.REAL", self.seams()),
            mock.patch("monitor.system.clock.SystemClock", return_value=waiting),
            # Not ``log.configure`` itself: a module that a command loads now would keep the mock for later tests.
            mock.patch("structlog.configure"),
            mock.patch("logging.basicConfig"),
            redirect_stdout(out),
            redirect_stderr(err),
        ):
            code = await asyncio.to_thread(_exit_status)
        return CommandResult(code, out.getvalue(), err.getvalue())


def _exit_status() -> int:
    with pytest.raises(SystemExit) as ended:
        main()
    return int(ended.value.code or 0)


async def _serve(_settings, started=print) -> bool:
    started("http://127.0.0.1/")
    return False


class _Waiting:
    """The clock of a command in its own thread. The command stands still while the daemon runs."""

    def __init__(self, rig: Rig, loop: asyncio.AbstractEventLoop) -> None:
        self._rig, self._loop, self._wait = rig, loop, submit._wait
        self.now, self.steady, self.jump = rig.clock.now, rig.clock.steady, lambda: 0.0

    async def sleep(self, seconds: float) -> None:
        asyncio.run_coroutine_threadsafe(self._rig.run(seconds), self._loop).result()

    async def for_answer(self, store, request, deadline):
        """Wait as the commands do, with one cycle of the daemon before each look at the store."""
        read = store.request

        async def after_a_cycle(name):
            await self.sleep(self._rig.settings.fleet.timing.cycle)
            return await read(name)

        with mock.patch.object(store, "request", after_a_cycle):
            return await self._wait(store, request, deadline)
