"""Real listener processes: each stands for a container, with its output as the pod's log and its exit as the pod's.

The program is the stand-in of ``tests/support/sim/client/listener``, GitHub's own client and loop, or any other that
takes the same configuration file, such as ARC's ``ghalistener``.
"""

import json
import os
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from support.integration.region import MAX_RUNNERS, SCALE_SET, Region
from support.kube.arc import Arc
from support.kube.controlplane import ADMIN, TIMEOUT, until
from support.sim.build import folder as programs

PAUSE: Final = 0.5
"""Seconds for which an exited pod stays visible, and for which the next one waits to start."""


@dataclass
class ListenerPod:
    """A listener's pod, recreated whenever its process has ended.

    Attributes:
        lines: everything that the present process has written.
        exits: the last line of each process that has ended.
    """

    lines: list[str] = field(default_factory=list)
    exits: list[str] = field(default_factory=list)

    def says(self, text: str) -> None:
        """Wait until the present process has written something."""
        until(lambda: any(text in line for line in tuple(self.lines)), f"the listener says {text!r}", TIMEOUT)

    def dies(self, times: int) -> None:
        """Wait until so many processes have ended."""
        until(lambda: len(self.exits) >= times, f"the listener has died {times} times", TIMEOUT)


def configuration(arc: Arc, url: str, token: str, scale_set_id: int, runner_set: str) -> dict[str, object]:
    """Return what ARC's controller writes into the listener's secret."""
    return {
        "configure_url": url,
        "github_token": token,
        "ephemeral_runner_set_namespace": arc.runners,
        "ephemeral_runner_set_name": runner_set,
        "max_runners": MAX_RUNNERS,
        "min_runners": 0,
        "runner_scale_set_id": scale_set_id,
        "runner_scale_set_name": SCALE_SET,
        "log_level": "debug",
        "log_format": "text",
    }


def environment(region: Region, where: Path, config: dict[str, object]) -> dict[str, str]:
    """Write a configuration and a service account into a folder; return the variables by which a process finds them."""
    where.mkdir(parents=True, exist_ok=True)
    for name, text in (
        ("config.json", json.dumps(config)),
        ("token", region.plane.tokens[ADMIN]),
        ("ca.crt", region.plane.ca_file.read_text("utf-8")),
    ):
        path = where / name
        path.touch(mode=0o600)
        path.write_text(text, "utf-8")
    host, _, port = region.plane.server.removeprefix("https://").partition(":")
    return {
        "LISTENER_CONFIG_PATH": str(where / "config.json"),
        "KUBERNETES_SERVICE_HOST": host,
        "KUBERNETES_SERVICE_PORT": port,
        "SERVICE_ACCOUNT": str(where),
    }


@contextmanager
def listener_pod(arc: Arc, listener: str, environ: dict[str, str]) -> Iterator[ListenerPod]:
    """Run a listener's pod until the block ends; then stop its process and close its session."""
    program = os.environ.get("ARC_LISTENER") or str(programs() / "listener")
    pod, stop_requested = ListenerPod(), threading.Event()
    running: list[subprocess.Popen[str]] = []

    def read(process: subprocess.Popen[str]) -> str:
        last = ""
        for line in process.stdout or ():
            last = line.rstrip() or last
            pod.lines.append(last)
            arc.write_log(listener, last)
        return last

    def live() -> None:
        while not stop_requested.is_set():
            arc.listener_running(listener)
            pod.lines.clear()
            process = subprocess.Popen(
                [program],
                env=environ,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
            )
            running[:] = [process]
            if stop_requested.is_set():
                process.terminate()
            with process:
                last = read(process)
            code = process.returncode
            if stop_requested.is_set():
                return
            arc.listener_failed(listener, "", exit_code=code)
            pod.exits.append(last)
            stop_requested.wait(PAUSE)
            arc.delete_pod(listener)
            arc.create_pod(listener)
            stop_requested.wait(PAUSE)

    thread = threading.Thread(target=live, name=f"process of {listener}")
    thread.start()
    try:
        yield pod
    finally:
        stop_requested.set()
        for process in running:
            process.terminate()
        thread.join()
