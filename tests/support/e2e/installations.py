"""The three installations that users have. The product's own code writes their configuration, so it can't drift.

``quick-start`` is what ``run --all-contexts`` writes, and ``token`` the same with a read-only token. ``planned`` is the
file of ``setup`` after the plan's last step; it needs two clusters that don't share a runner group.
"""

import asyncio
import os
import re
import tempfile
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest import mock

import yaml
from support.e2e.parts import DirectClient

from monitor.daemon.components import Seams
from monitor.onboard.discovery import Wanted
from monitor.onboard.names import CANARY_REPOSITORY
from monitor.onboard.setup.config_files import CONFIG
from monitor.onboard.setup.survey import Choices
from monitor.onboard.setup_run import write_plan
from monitor.onboard.without_file import write_config
from monitor.sim.build import CANARY, build_world
from monitor.sim.in_process import InProcessKube
from monitor.sim.server import github_app, kube_apps
from monitor.sim.timeline import SimClock
from monitor.sim.world import World

QUICK_START, TOKEN, PLANNED = INSTALLATIONS = ("quick-start", "token", "planned")

DIGEST = "09:00 UTC"
"""The time of Slack's digest in the chart's defaults, and in the example of ``config init``."""

READ_ONLY = {"organization_self_hosted_runners": "read", "actions": "read", "metadata": "read"}
"""The permissions of the token in the installation ``token``."""

_WRITTEN: dict[str, str] = {}


def token_of(installation: str, world: World) -> str:
    """Return the token that the daemon of an installation has, and make it valid."""
    return (
        world.github.add_token("github_pat_read0only", READ_ONLY).value if installation == TOKEN else world.github.token
    )


def configuration(installation: str, start: float, arguments: Mapping[str, Any]) -> dict[str, Any]:
    """Return the configuration of an installation for the world that ``build_world`` makes of these arguments.

    The commands read a second such world, so the test's own has seen no request and lost no time. The token is
    expected in the file ``token`` beside the configuration.
    """
    if installation not in INSTALLATIONS:
        raise ValueError(f"unknown installation {installation}; expected one of {', '.join(INSTALLATIONS)}")
    # Only the fleet matters. Without jobs, `run` lists no repositories, like the chart; `setup` finds the busy ones.
    arguments = {**arguments, "seed": 0, "traffic": None, "interval": 20.0 if installation == PLANNED else 0.0}
    key = repr((installation, start, arguments))
    if key not in _WRITTEN:
        with ThreadPoolExecutor(1) as thread:  # rigs are made inside the test's event loop
            _WRITTEN[key] = thread.submit(_write, installation, start, arguments).result()
    document: dict[str, Any] = yaml.safe_load(_WRITTEN[key])
    return document


def _write(installation: str, start: float, arguments: Mapping[str, Any]) -> str:
    clock = SimClock(start)
    world = build_world(clock.now, **arguments)
    clock.moved.append(world.step)
    for _ in range(60 if installation == PLANNED else 2):
        clock.advance(5.0)
    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(scratch)
        (folder / "token").write_text(token_of(installation, world))
        (folder / "kubeconfig").write_text(yaml.safe_dump(kubeconfig(world)))
        wanted = Wanted(tuple(world.clusters), every=True)
        if installation != QUICK_START:
            wanted = replace(wanted, token_file=str(folder / "token"), token_for=world.github.url)
        command: Callable[..., Any] = _setup if installation == PLANNED else _run
        with mock.patch.dict(os.environ, KUBECONFIG=str(folder / "kubeconfig")):
            text: str = asyncio.run(command(folder, wanted, clock, _seams(world)))
    return text.replace(f"{scratch}/", "")


async def _run(folder: Path, wanted: Wanted, clock: SimClock, seams: Seams) -> str:
    await write_config(folder / CONFIG, wanted, 9630, clock, seams, lambda _: None)
    return (folder / CONFIG).read_text()


async def _setup(folder: Path, wanted: Wanted, clock: SimClock, seams: Seams) -> str:
    """The simulated fleet has its runner groups and a canary repository already; only the latter's name differs."""
    await write_plan(wanted, Choices(), folder, clock, seams)
    text = re.sub(rf"{CANARY_REPOSITORY}(?!\.yaml)", CANARY, (folder / CONFIG).read_text())
    return text.replace("mode: propose", "mode: auto")


def kubeconfig(world: World) -> dict[str, object]:
    """Return a kubeconfig with a context for each cluster. Only the simulator's seams reach its servers."""
    return {
        "current-context": next(iter(world.clusters)),
        "clusters": [{"name": name, "cluster": {"server": f"https://{name}.example"}} for name in world.clusters],
        "users": [{"name": "operator", "user": {"token": "simulated"}}],
        "contexts": [{"name": name, "context": {"cluster": name, "user": "operator"}} for name in world.clusters],
    }


def _seams(world: World) -> Seams:
    github, kube = github_app(world), kube_apps(world)
    return Seams(
        kube=lambda access, timing: InProcessKube(kube[access.name], timeout=timing.request_timeout),
        http=lambda url, timeout, _: DirectClient(url, timeout=timeout, app=github),
    )
