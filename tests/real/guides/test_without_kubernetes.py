"""Run the daemon under systemd and in Docker, with the commands from the deployment guide, in a sandbox.

Real: sudo, useradd, pip, systemd with the unit's restrictions, Docker's engine, buildx and a registry.
Stand-ins: GitHub and the clusters are simulated, pip finds the locked packages in a folder, and the base image is
assembled from Debian's Python (``base_image.sh``). The official base image is not tested.
"""

import json
import shlex
import shutil
import subprocess
import sys

import pytest
import yaml
from support.docs.pages import ROOT
from support.guides.sandbox import BRIDGE

from monitor import __version__

pytestmark = [pytest.mark.real("sandbox"), pytest.mark.real("image"), pytest.mark.slow]

WORLD = """
organizations:
  acme: {repositories: [canary, web], runner_groups: {arc-eu: [canary, web], arc-us: [canary, web]}}
clusters:
  eu-west: {region: eu, scale_sets: {linux: {runner_group: arc-eu}}}
  us-east: {region: us, scale_sets: {linux: {runner_group: arc-us}}}
"""
MONITORING = (
    "curl -fs http://127.0.0.1:9630/api/v1/status"
    """ | jq '[.github[].groups[].visibility, .regions[].clusters[].scale_sets] | all and length >= 4' | grep true"""
)
"""Succeeds once the daemon has read GitHub and both clusters."""
BASE = "docker.io/library/python:3.13.16-slim-bookworm"


@pytest.fixture(scope="module")
def wheels(tmp_path_factory):
    """The locked packages for Debian's Python. The sandbox can't reach a package index."""
    folder = tmp_path_factory.mktemp("wheels")
    pip = [sys.executable, "-m", "pip", "--python", "/usr/bin/python3", "download", "--quiet", "--dest", str(folder)]
    locks = ["-r", "requirements/otel.txt", "-r", "requirements/build.txt"]
    subprocess.run([*pip, "--no-deps", "--only-binary", ":all:", *locks], cwd=ROOT, check=True)
    return folder


def check_out(guide, wheels):
    """Copy the repository to the working directory, and let the sandbox's pip find its dependencies."""
    ignored = shutil.ignore_patterns(".*", "__pycache__", "tests", "dist", "build")
    shutil.copytree(ROOT, guide.folder, ignore=ignored, dirs_exist_ok=True)
    shutil.copy(ROOT / ".dockerignore", guide.folder)
    shutil.copytree(wheels, guide.home / "wheels")
    (guide.home / "bin/arc-monitor").unlink()
    # Byte-compiling the Kubernetes client takes longer than the rest of an installation.
    settings = "[global]\nno-index = yes\nfind-links = /wheels\n[install]\ncompile = no"
    guide.shell(f"mv ~/wheels /wheels && echo '{settings}' > /etc/pip.conf")


def simulate(sandbox, host, github, **settings):
    """Serve a simulated fleet, and write its credentials and ``config.yaml`` into the working directory."""
    guide = sandbox.guide
    (guide.home / "world.yaml").write_text(WORLD, "utf-8")
    options = f"--host {host} --port 8080 --url {github['url'].removesuffix('/acme')} --folder {guide.folder}"
    sandbox.start("world", f"{sys.executable} -m monitor.sim ~/world.yaml {options}", ready="test -s kubeconfig")
    guide.shell("openssl genrsa -out app.pem 2048")
    found = json.loads((guide.folder / "connections.json").read_text("utf-8"))
    app = {"id": "Iv23liExample", "installation": 1, "private_key_file": "app.pem"}
    members = [{"cluster": "eu-west", "runner_group": "arc-eu"}, {"cluster": "us-east", "runner_group": "arc-us"}]
    config = found | {"github": {"acme": github | {"app": app}}, "pools": {"linux": {"members": members}}} | settings
    text = yaml.safe_dump(config).replace(f"{guide.folder}/", "")
    (guide.folder / "config.yaml").write_text(text, "utf-8")


def test_install_on_a_machine(guide, sandbox, wheels):
    check_out(guide, wheels)
    simulate(sandbox, "127.0.0.1", {"url": "http://127.0.0.1:8080/acme"})
    guide.run()
    sandbox.wait(MONITORING)
    process = guide.shell("systemctl show --value --property MainPID arc-monitor").strip()
    assert guide.shell(f"stat --format %U /proc/{process}") == "arc-monitor\n"
    assert guide.shell("systemctl is-enabled arc-monitor") == "enabled\n"

    # The commands in the text below the block.
    guide.shell("rm config.yaml")
    sandbox.wait("sudo -u arc-monitor arc-monitor pause linux --reason upgrade <<< y")
    assert "root" in sandbox.wait("sudo -u arc-monitor arc-monitor history | grep upgrade").split()
    guide.shell("systemctl reload arc-monitor")
    sandbox.wait("journalctl -u arc-monitor | grep SIGHUP")
    guide.shell("systemctl stop arc-monitor")
    assert guide.shell("systemctl show --value --property Result arc-monitor") == "success\n"


def test_build_and_run_the_image(guide, sandbox, wheels):
    check_out(guide, wheels)
    sandbox.serve_registry("registry.example", "registry-1.docker.io")
    sandbox.start_docker()
    guide.shell("mkdir -p ~/.docker/cli-plugins && ln -s $(command -v docker-buildx) ~/.docker/cli-plugins")
    guide.shell(f"{ROOT}/tests/support/guides/base_image.sh {BASE} /wheels")
    guide.environ["DOCKER_BUILDKIT"] = "1"  # the default since Docker 23

    guide.run(until="docker buildx imagetools")
    assert __version__ in guide.shell("curl -fs https://registry.example/v2/arc-monitor/tags/list")
    [digest] = guide.run(until="docker build ").values()
    guide.names = {"sha256:...": digest.strip()}
    guide.run(until="docker run")

    # Beyond loopback, the daemon sends credentials to GitHub only over TLS.
    sandbox.certify("github", f"IP:{BRIDGE}")
    github = {"url": f"https://{BRIDGE}:8443/acme", "ca_file": "github.crt"}
    simulate(sandbox, BRIDGE, github, store={"sqlite": "/var/lib/arc-monitor/state.db"}, web={"listen": "0.0.0.0:9630"})
    proxy = f"{sys.executable} -m support.guides.tls_proxy {BRIDGE} 8443 8080 github.crt github.key"
    sandbox.start("proxy", proxy, ready=f"curl -s --cacert github.crt {github['url']}")
    guide.shell("chown 65532 . app.pem *.kubeconfig")
    command = f"bash -c {shlex.quote(guide.take('docker run').text)}"
    sandbox.start("container", command, ready=MONITORING)
    sandbox.wait("docker ps --filter health=healthy | grep arc-monitor")
    assert guide.shell("stat --format %u /var/lib/docker/volumes/arc-monitor/_data/state.db") == "65532\n"
