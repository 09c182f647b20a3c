"""A large fleet of API servers over HTTPS, as answers alone: what one simulated cluster says, told by each in its name.

``python -m benchmarks.answers FOLDER CLUSTERS`` serves the clusters on one port, ``/NAME`` being the root of each, and
their organisations' GitHub on others; writes a kubeconfig, tokens and the daemon's configuration into FOLDER; prints a
line of JSON; and ends when its standard input does. The line ``hang SHARE`` lets that share of the clusters take a
request and never answer it, ``hang 0`` lets them answer again. It says after each line what has been asked for.
"""

import asyncio
import datetime as dt
import ipaddress
import json
import re
import ssl
import sys
import time
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from aiohttp import web
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from benchmarks.fleet import CONTROLLER_NAMESPACE, RUNNER_NAMESPACE
from benchmarks.full_objects import add_real_fields
from monitor.model.kubernetes import LISTENER_SELECTOR
from monitor.sim.build import CANARY
from monitor.sim.kube_api import selection
from monitor.sim.server import HOST, Port, github_app, held_port, organization_url
from monitor.sim.world import World
from monitor.system.open_files import allow_many

POOLS = 10
PER_ORGANIZATION = 100
_LONG_POLL = 50.0
"""Seconds after which a listener that waits for jobs asks again, and writes a line."""
_STANDS_FOR = "cluster-0000"
_KINDS = {
    "pods": "PodList",
    "deployments": "DeploymentList",
    "events": "EventList",
    "autoscalinglisteners": "AutoscalingListenerList",
    "autoscalingrunnersets": "AutoscalingRunnerSetList",
    "ephemeralrunnersets": "EphemeralRunnerSetList",
}
_IDS = re.compile(r'("runner-scale-set-id":"|"runnerScaleSetId":)(\d+)')


def cluster_name(number: int) -> str:
    """The name of a cluster; all are of one length."""
    return f"cluster-{number:04d}"


def organization(number: int) -> str:
    """The organisation of a cluster; all are of one length."""
    return f"acme{number // PER_ORGANIZATION:02d}"


def _templates() -> dict[str, str]:
    """What one cluster answers, by the plural of what is asked for: ten listeners, ten idle scale sets."""
    now = [time.time() - 600.0]
    world = World(lambda: now[0], url=f"https://github.example/{organization(0)}")
    arc = world.add_cluster(_STANDS_FOR)
    world.github.add_group(f"arc-{_STANDS_FOR}")
    for pool in range(POOLS):
        arc.install(f"pool-{pool}", f"arc-{_STANDS_FOR}", min_runners=0, max_runners=200)
    for _ in range(24):
        now[0] += 5.0
        world.step()
    cluster = world.clusters[_STANDS_FOR]
    add_real_fields(cluster)
    found: dict[str, list[Any]] = {plural: list(cluster.list(plural)) for plural in _KINDS}
    found["pods"] = list(filter(selection({"labelSelector": LISTENER_SELECTOR}), found["pods"]))
    found["events"] = [event for event in found["events"] if event["reason"] == "Started"]
    return {
        plural: json.dumps(
            {"kind": _KINDS[plural], "apiVersion": "v1", "metadata": {"resourceVersion": "1"}, "items": items},
            separators=(",", ":"),
        )
        for plural, items in found.items()
    }


class Clusters:
    """Answers for every cluster; some of them may hang."""

    def __init__(self, count: int) -> None:
        self.hanging = 0.0
        self.requests: Counter[str] = Counter()
        self._count = count
        self._templates = _templates()

    async def answer(self, request: web.Request) -> web.StreamResponse:
        """One list of one cluster."""
        name, plural = request.match_info["cluster"], request.match_info["path"].rpartition("/")[2]
        self.requests[plural] += 1
        number = int(name.rpartition("-")[2])
        # Every tenth of the clusters by turns, so that each organisation has some that hang and some that do not.
        if number % 10 < self.hanging * 10:
            await asyncio.sleep(3600)
        if plural == "log":
            return web.Response(text=_log())
        if plural not in self._templates:
            return web.json_response({"kind": "Status", "status": "Failure", "code": 404}, status=404)
        return web.Response(body=self.body(plural, name, number), content_type="application/json")

    def body(self, plural: str, name: str, number: int) -> bytes:
        """The list of a kind in one cluster."""
        text = self._templates[plural].replace(_STANDS_FOR, name).replace(organization(0), organization(number))
        within = number % PER_ORGANIZATION * 100
        return _IDS.sub(lambda found: f"{found[1]}{within + int(found[2])}", text).encode()


def _log() -> str:
    """The end of a listener's log while it waits for jobs: a line for each long poll."""
    newest = time.time() // _LONG_POLL * _LONG_POLL
    stamps = [dt.datetime.fromtimestamp(newest - _LONG_POLL * ago, dt.UTC).isoformat() for ago in range(9, -1, -1)]
    return "".join(
        f'{at[:-6]}Z {{"severity":"info","ts":"{at}","logger":"listener-app.listener","message":"Getting next message",'
        f'"lastMessageID":{number}}}\n'
        for number, at in enumerate(stamps)
    )


def _certificate(folder: Path) -> ssl.SSLContext:
    """A server's TLS context with a certificate of its own making, left in the folder as ``ca.pem``."""
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "api servers of a benchmark")])
    now = dt.datetime.now(dt.UTC)
    made = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - dt.timedelta(hours=1))
        .not_valid_after(now + dt.timedelta(days=1))
        .add_extension(x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address(HOST))]), critical=False)
        .add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
        .sign(key, hashes.SHA256())
    )
    (folder / "ca.pem").write_bytes(made.public_bytes(serialization.Encoding.PEM))
    (folder / "key.pem").write_bytes(
        key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    )
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "ca.pem", folder / "key.pem")
    return context


def _github(folder: Path, names: list[str], org: str) -> tuple[World, Port]:
    """The organisation's GitHub: a runner group for each cluster, those of the even ones serve."""
    number = held_port()
    began = time.time()
    world = World(lambda: began, url=organization_url(number, org))
    canary = world.github.add_repository(CANARY)
    known = (canary, world.github.add_repository("web"))
    for place, name in enumerate(names):
        world.github.add_group(f"arc-{name}", (canary,) if place % 2 else known)
    (folder / f"{org}.token").write_text(world.github.token, encoding="utf-8")
    return world, Port(github_app(world), lambda: False, number)


def _kubeconfig(url: str, names: Sequence[str]) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [
            {"name": name, "cluster": {"server": f"{url}/{name}", "certificate-authority": "ca.pem"}} for name in names
        ],
        "users": [{"name": "it", "user": {"token": "a-token-of-a-benchmark"}}],
        "contexts": [{"name": name, "context": {"cluster": name, "user": "it"}} for name in names],
    }


def _configuration(names: list[str], urls: dict[str, str], web_port: int) -> dict[str, Any]:
    pools: dict[str, Any] = {}
    for first in range(0, len(names), 2):
        pair = names[first : first + 2]
        for pool in range(POOLS):
            pools[f"{names[first]}-pool-{pool}"] = {
                "github": organization(first),
                "canary_repositories": [f"{organization(first)}/{CANARY}"],
                "members": [
                    {"cluster": name, "runner_group": f"arc-{name}", "scale_set": f"pool-{pool}"} for name in pair
                ],
            }
    return {
        "github": {
            org: {"url": url, "token_file": f"{org}.token", "sentinel_repositories": ["web"]}
            for org, url in urls.items()
        },
        "clusters": {
            name: {
                "kubeconfig": "kubeconfig",
                "context": name,
                "controller_namespace": CONTROLLER_NAMESPACE,
                "runner_namespaces": [RUNNER_NAMESPACE],
            }
            for name in names
        },
        "pools": pools,
        "status_page": {"url": ""},
        "store": {"sqlite": "state.db"},
        "web": {"listen": f"{HOST}:{web_port}"},
    }


async def _serve(folder: Path, count: int) -> None:
    allow_many()
    names = [cluster_name(number) for number in range(count)]
    clusters = Clusters(count)
    application = web.Application()
    application.router.add_get("/{cluster}/{path:.*}", clusters.answer)
    runner = web.AppRunner(application, access_log=None, keepalive_timeout=120.0)
    await runner.setup()
    number, page = held_port(), held_port()
    await web.TCPSite(runner, HOST, number, ssl_context=_certificate(folder), backlog=1024).start()
    ports, urls = [], {}
    for first in range(0, count, PER_ORGANIZATION):
        world, port = _github(folder, names[first : first + PER_ORGANIZATION], organization(first))
        await port.open()
        ports.append(port)
        urls[organization(first)] = world.github.url
    (folder / "kubeconfig").write_text(json.dumps(_kubeconfig(f"https://{HOST}:{number}", names)), encoding="utf-8")
    (folder / "config.yaml").write_text(json.dumps(_configuration(names, urls, page)), encoding="utf-8")
    print(json.dumps({"page": page, "members": count * POOLS}), flush=True)
    while line := await asyncio.to_thread(sys.stdin.readline):
        if line.startswith("hang "):
            clusters.hanging = float(line.split()[1])
        print(json.dumps({"requests": clusters.requests}), flush=True)
    for port in ports:
        await port.shut()
    await runner.cleanup()


def main(arguments: Sequence[str]) -> None:
    folder, count = arguments
    asyncio.run(_serve(Path(folder), int(count)))


if __name__ == "__main__":
    main(sys.argv[1:])
